package growth

import (
	"fmt"
	"path/filepath"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// failureRows measures the searches that fail, and the commands that read their results.
func failureRows() []row {
	return []row{
		{"test/findings", 3, func(s *sample) { s.writeTests("p", s.n, failingTest); s.searchModule(1, enoughRuns) }},
		{"test/failing-operations", 200, func(s *sample) { s.writeLongTest(race, s.n); s.searchModule(1, enoughRuns) }},
		{"replay/operations", 200, func(s *sample) {
			s.windtunnel("replay", s.findFailure(s.n), "--trace=trace.html").measure(1)
		}},
		{"merge/findings", 20, afterFindings(func(s *sample) {
			s.windtunnel("merge", "out", "--out=merged", "--junit=merged.xml", "--summary=merged.md").measure(1)
		})},
		{"accept/findings", 15, afterFindings(func(s *sample) {
			s.windtunnel("accept", "--all", "--reason=planted").measure(0)
		})},
		{"page/findings", 3, func(s *sample) {
			need.Program(s, "chromium", "google-chrome")
			afterFindings(func(s *sample) { s.show("out/report.html") })(s)
		}},
		{"test/stored-failures", 3, afterFindings(func(s *sample) {
			s.windtunnel(searchFlags("./...", enoughRuns)...).measure(1)
		})},
		{"merge/shards", 5, func(s *sample) {
			s.writeTests("p", 5*s.n, passingTest)
			args := []string{"merge", "--out=merged"}
			for i := range s.n {
				shard := fmt.Sprint("shard", i)
				s.windtunnel(searchFlags("./...", "--out="+shard, fmt.Sprintf("--shard=%d/%d", i+1, s.n))...).exits(0)
				args = append(args, shard)
			}
			s.windtunnel(args...).measure(0)
		}},
		{"verify/operations", 100, func(s *sample) { s.verify(s.n, 1) }},
		{"verify/runs", 30, func(s *sample) { s.verify(1, s.n) }},
		{"bisect/commits", 10, bisect},
	}
}

// afterFindings measures what reads the results of a search with n findings.
func afterFindings(measure func(*sample)) func(*sample) {
	return func(s *sample) {
		s.writeTests("p", s.n, failingTest)
		s.windtunnel(searchFlags("./...", enoughRuns, "--out=out", "--shard=1/1")...).exits(1)
		measure(s)
	}
}

// writeLongTest writes a test that begins with race or fixedRace, and checks the order after some operations.
func (s *sample) writeLongTest(start string, operations int) {
	s.writeTests("p", 1,
		start+fmt.Sprintf("\nfor range %d { d := make(chan int); go close(d); <-d }\n", operations)+failure)
}

// findFailure returns the failure file of a test that fails after some operations.
func (s *sample) findFailure(operations int) string {
	s.writeLongTest(race, operations)
	s.windtunnel(searchFlags("./...", enoughRuns)...).exits(1)
	files, err := filepath.Glob(s.path("p/testdata/failures/*.json"))
	require.NoError(s, err)
	require.Len(s, files, 1)
	return files[0]
}

// verify measures the confirmation of a fix. The number of runs grows with rarer.
func (s *sample) verify(operations, rarer int) {
	file := s.findFailure(operations)
	s.writeLongTest(fixedRace, operations)
	s.windtunnel(searchFlags("./...", "--failures=_first")...).exits(0) // This compiles the fix.
	s.windtunnel("verify", file, "--seed=1", fmt.Sprint("--rarer=", rarer), "--no-race", "--parallel=1").measure(0)
}

// bisect measures the search for the first of n commits that have a failure.
func bisect(s *sample) {
	commit := func() {
		need.Git(s, s.folder, "add", "go.mod", "p/p_test.go")
		need.Git(s, s.folder, "commit", "--allow-empty", "--message=change")
	}
	need.Git(s, s.folder, "init")
	s.writeLongTest(fixedRace, 1)
	commit()
	file := s.findFailure(1)
	for range s.n {
		commit()
	}
	s.windtunnel("bisect", file, fmt.Sprint("HEAD~", s.n), "HEAD", enoughRuns, "--parallel=1").measure(0)
}
