package growth

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// modeRows measures the flags with which windtunnel test does other work than a simulated search of given tests.
func modeRows() []row {
	return []row{
		{"plain/tests", 200, func(s *sample) { s.writeTests("p", s.n, passingTest); s.searchAgain(0, plainRun...) }},
		{"plain/output-lines", 20_000, func(s *sample) {
			s.writeTests("p", 1, fmt.Sprintf("func Test%%[1]d(t *testing.T) { for i := range %d { t.Log(i) } }", s.n))
			s.searchAgain(0, plainRun...)
		}},
		{"race/operations", 5000, searched("searched", "Operations", "--race")},
		{"race/goroutines", 500, searched("searched", "Goroutines", "--race")},
		{"cover/functions", 1500, func(s *sample) {
			s.writeTests("p", 1, passingTest)
			s.write("p/p.go", "package p\n", s.n, "func F%[1]d(n int) int { if n > 0 { return 1 }; return 0 }\n", "")
			s.searchAgain(0, "--coverprofile=cover.out")
		}},
		{"changed-since/packages", 20, func(s *sample) {
			for i := range s.n {
				s.writeTests(fmt.Sprint("p", i), 1, passingTest)
			}
			need.Git(s, s.folder, "init")
			need.Git(s, s.folder, "add", ".")
			need.Git(s, s.folder, "commit", "--message=all")
			s.writeTests("p0", 2, passingTest)
			s.searchAgain(0, "--changed-since=HEAD")
		}},
		{"types/types", 2, func(s *sample) { s.writeTypes(s.n, 2); s.searchAgain(0, "--types") }},
		{"types/methods", 4, func(s *sample) { s.writeTypes(1, s.n); s.searchAgain(0, "--types") }},
		{"flaky/log-lines", 50_000, func(s *sample) { s.flaky(1, s.n) }},
		{"flaky/tests", 5, func(s *sample) { s.flaky(s.n, 1) }},
	}
}

// plainRun are the flags with which each package also runs as by go test, even if it has not changed.
var plainRun = []string{"--no-plain=false", "--no-cache"}

// searchAgain measures a second search of the sample's module. The first one compiles it.
func (s *sample) searchAgain(code int, args ...string) {
	args = searchFlags(append(args, "./...")...)
	s.windtunnel(append(args, "--failures=_first")...).exits(code)
	s.windtunnel(args...).measure(code)
}

// writeTypes writes a package with correct types for concurrent use.
func (s *sample) writeTypes(types, methods int) {
	s.writeText("go.mod", goMod)
	for i := range types {
		s.write(fmt.Sprintf("p/t%d.go", i),
			fmt.Sprintf("package p\nimport \"sync\"\ntype T%d struct{ mu sync.Mutex; n int }\n", i), methods,
			fmt.Sprintf("func (t *T%d) Add%%[1]d() int { t.mu.Lock(); defer t.mu.Unlock(); t.n++; return t.n }\n", i), "")
	}
}

// flaky measures the reproduction of the failed tests of a log, which begins with other lines.
func (s *sample) flaky(tests, lines int) {
	s.writeTests("p", tests, failingTest)
	failures := ""
	for i := range tests {
		failures += fmt.Sprintf("--- FAIL: Test%d (0.00s)\n    p_test.go:%d: the planted bug\n", i, firstTestLine+i)
	}
	s.write("ci.log", "", lines, "=== RUN   TestOther%[1]d\n--- PASS: TestOther%[1]d (0.00s)\n",
		failures+"FAIL\nFAIL\texample.com/shop/p\t0.1s\n")
	s.searchAgain(1, "--flaky=ci.log", "--no-loop", enoughRuns)
}
