package growth

import (
	"fmt"
	"path/filepath"

	"github.com/stretchr/testify/require"
)

func searchRows() []row {
	return []row{
		{"test/packages", 4, func(s *sample) {
			for i := range s.n {
				s.writeTests(fmt.Sprint("p", i), 1, passingTest)
			}
			s.searchModule(0)
		}},
		{"test/tests", 100, func(s *sample) { s.writeTests("p", s.n, passingTest); s.searchModule(0) }},
		{"test/repository-files", 4000, func(s *sample) {
			s.writeTests("p", 1, `func Test%[1]d(t *testing.T) { os.WriteFile("out", nil, 0o600) }`)
			for i := range s.n {
				s.write(fmt.Sprintf("assets/%d/%d.txt", i/100, i), "", 100, "%d %d\n", "")
			}
			s.searchModule(0)
		}},
		{"test/runs", 200, func(s *sample) {
			s.search("searched", "Race", fmt.Sprint("--seeds=", s.n)).measure(0)
		}},
		{"test/subtests", 100, searched("searched", "Subtests")},
		{"test/unselected-subtests", 5000, searched("searched", "Subtests$/^0", "--seeds=20")},
		{"test/goroutines", 5000, searched("searched", "Goroutines")},
		{"test/operations", 20_000, searched("searched", "Operations")},
		{"test/timers", 15_000, searched("searched", "Timers")},
		{"test/connections", 200, searched("searched", "Connections")},
		{"test/files", 150, searched("searched", "Files")},
		{"test/socket-bytes", 10 << 20, searched("searched", "SocketBytes")},
		{"ops/methods", 10, func(s *sample) {
			s.writeTypes(1, s.n)
			s.windtunnel("ops", "example.com/shop/p.T0").measure(0)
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
	}
}

const (
	goMod       = "module example.com/shop\n\ngo 1.27.0\n"
	passingTest = "func Test%[1]d(t *testing.T) { done := make(chan int); go close(done); <-done }"
	// race begins a test whose second goroutine overtakes the first in some schedules.
	race = "func Test%[1]d(t *testing.T) { c := make(chan int, 2); " +
		"go func() { c <- 1 }(); go func() { c <- 2 }(); "
	// fixedRace begins the same test with a fix.
	fixedRace   = "func Test%[1]d(t *testing.T) { c := make(chan int, 2); go func() { c <- 1; c <- 2 }(); "
	failure     = `if <-c > <-c { t.Fatal("the planted bug") } }`
	failingTest = race + failure
	enoughRuns  = "--seeds=30" // to find that failure
)

// searchFlags give each test a few runs, however long they take. The plain run has rows of its own.
func searchFlags(more ...string) []string {
	return append([]string{
		"test", "--no-plain", "--seed=1", "--seeds=3", "--for=10m", "--shrink=0", "--parallel=1",
	}, more...)
}

const firstTestLine = 4 // in a file from writeTests

// writeTests writes a package of the sample's module, with one test on each line.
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

func searched(folder, test string, args ...string) func(*sample) {
	return func(s *sample) { s.search(folder, test, args...).measure(0) }
}
