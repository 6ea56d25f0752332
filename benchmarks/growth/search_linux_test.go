package growth

import (
	"fmt"
	"path/filepath"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func searchRows() []row {
	return []row{
		{"test/packages", 2, func(s *sample) {
			for i := range s.n {
				s.writeTests(fmt.Sprint("p", i), 1, passingTest)
			}
			s.searchModule(0)
		}},
		{"test/tests", 100, func(s *sample) { s.writeTests("p", s.n, passingTest); s.searchModule(0) }},
		{"test/repository-files", 1000, func(s *sample) {
			s.writeTests("p", 1, `func Test%[1]d(t *testing.T) { os.WriteFile("out", nil, 0o600) }`)
			for i := range s.n {
				s.write(fmt.Sprintf("assets/%d/%d.txt", i/100, i), "", 100, "%d %d\n", "")
			}
			s.searchModule(0)
		}},
		{"test/findings", 3, func(s *sample) { s.writeTests("p", s.n, failingTest); s.searchModule(1, enoughRuns) }},
		{"test/runs", 200, func(s *sample) {
			s.search("searched", "Race", fmt.Sprint("--seeds=", s.n)).measure(0)
		}},
		{"test/subtests", 100, searched("searched", "Subtests")},
		{"test/goroutines", 1000, searched("searched", "Goroutines")},
		{"test/operations", 20_000, searched("searched", "Operations")},
		{"test/timers", 2000, searched("searched", "Timers")},
		{"test/connections", 200, searched("searched", "Connections")},
		{"test/files", 150, searched("searched", "Files")},
		{"test/socket-bytes", 10 << 20, searched("searched", "SocketBytes")},
		{"test/failing-operations", 200, func(s *sample) { s.writeLongFailure(); s.searchModule(1, enoughRuns) }},
		{"replay/operations", 200, afterFailure(func(s *sample, file string) {
			s.windtunnel("replay", file, "--trace=trace.html").measure(1)
		})},
		{"merge/findings", 3, afterFindings(func(s *sample) {
			s.windtunnel("merge", "out", "--out=merged", "--junit=merged.xml", "--summary=merged.md").measure(1)
		})},
		{"accept/findings", 3, afterFindings(func(s *sample) {
			s.windtunnel("accept", "--all", "--reason=planted").measure(0)
		})},
		{"page/findings", 3, func(s *sample) {
			need.Program(s, "chromium", "google-chrome")
			afterFindings(func(s *sample) { s.show("out/report.html") })(s)
		}},
		{"ops/methods", 10, func(s *sample) {
			s.writeText("go.mod", goMod)
			s.write("p.go", "package p\nimport \"sync\"\ntype T struct{ mu sync.Mutex; n int }\n", s.n,
				"func (t *T) Add%[1]d(n int) int { t.mu.Lock(); defer t.mu.Unlock(); t.n += n; return t.n }\n", "")
			s.windtunnel("ops", "T").measure(0)
		}},
		{"ops/operations", 10, func(s *sample) { s.search("clusters", "Methods", "--seeds=50").measure(0) }},
		{"vet/packages", 5, func(s *sample) {
			s.writeText("go.mod", goMod)
			for i := range s.n {
				s.write(fmt.Sprintf("p%d/p.go", i), "package p\n", 50,
					"func F%[1]d(a []int) int { return len(a) }\n", "")
			}
			s.windtunnel("vet").measure(0)
		}},
		{"scenarios/runs", 5, func(s *sample) {
			s.windtunnel("sim", "death-in-mid-run", "--seed=1", "--parallel=1", "--out=out",
				fmt.Sprint("--seeds=", s.n)).measure(0)
		}},
		{"cluster/nodes", 4, searched("clusters", "Nodes")},
		{"cluster/requests", 300, searched("clusters", "Requests")},
		{"cluster/restarts", 4, searched("clusters", "Restarts")},
		{"cluster/files", 150, searched("clusters", "Files")},
		{"cluster/file-bytes", 4 << 20, searched("clusters", "FileBytes")},
		{"cluster/workload-seconds", 5, searched("clusters", "Workload")},
	}
}

const (
	goMod       = "module example.com/shop\n\ngo 1.26.0\n"
	passingTest = "func Test%[1]d(t *testing.T) { done := make(chan int); go close(done); <-done }"
	// race begins a test whose second goroutine overtakes the first in some schedules.
	race = "func Test%[1]d(t *testing.T) { c := make(chan int, 2); " +
		"go func() { c <- 1 }(); go func() { c <- 2 }(); "
	failure     = `if <-c > <-c { t.Fatal("the planted bug") } }`
	failingTest = race + failure
	enoughRuns  = "--seeds=30" // to find that failure
)

// searchFlags give each test a few runs, however long they take. The plain run is left out, because it is go test.
func searchFlags(more ...string) []string {
	return append([]string{
		"test", "--no-plain", "--seed=1", "--seeds=3", "--for=10m", "--shrink=0", "--parallel=1",
	}, more...)
}

// writeTests writes a package of the sample's module.
func (s *sample) writeTests(folder string, count int, test string) {
	s.writeText("go.mod", goMod)
	s.write(folder+"/p_test.go", "package p\nimport (\"os\"; \"testing\")\nvar _ = os.Args\n", count, test+"\n", "")
}

// searchModule measures a search of the sample's module, whose tests are compiled already.
func (s *sample) searchModule(code int, args ...string) {
	s.windtunnel(searchFlags("./...", "--run=^Test0$", "--failures=_first")...).exits(0, code)
	args = append(args, "./...", "--out=out", "--junit=out.xml", "--summary=out.md")
	s.windtunnel(searchFlags(args...)...).measure(code)
}

// search searches one test of a package in testdata.
func (s *sample) search(folder, test string, args ...string) *process {
	folder, err := filepath.Abs(filepath.Join("testdata", folder))
	require.NoError(s, err)
	return s.windtunnel(append(searchFlags("--directory", folder, "--run=^Test"+test+"$", "--out", s.path("out"),
		fmt.Sprint("--arg=-size=", s.n)), args...)...)
}

func searched(folder, test string) func(*sample) {
	return func(s *sample) { s.search(folder, test).measure(0) }
}

// afterFindings measures what reads the results of a search with n findings.
func afterFindings(measure func(*sample)) func(*sample) {
	return func(s *sample) {
		s.writeTests("p", s.n, failingTest)
		s.windtunnel(searchFlags("./...", enoughRuns, "--out=out", "--shard=1/1")...).exits(1)
		measure(s)
	}
}

// writeLongFailure writes a test that fails after n operations.
func (s *sample) writeLongFailure() {
	s.writeTests("p", 1, race+fmt.Sprintf("for range %d { d := make(chan int); go close(d); <-d }; ", s.n)+failure)
}

// afterFailure measures a command that reads the failure file of the test from writeLongFailure.
func afterFailure(measure func(s *sample, file string)) func(*sample) {
	return func(s *sample) {
		s.writeLongFailure()
		s.windtunnel(searchFlags("./...", enoughRuns)...).exits(1)
		files, err := filepath.Glob(s.path("p/testdata/failures/*.json"))
		require.NoError(s, err)
		require.Len(s, files, 1)
		measure(s, files[0])
	}
}
