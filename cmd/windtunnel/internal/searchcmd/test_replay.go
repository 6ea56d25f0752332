package searchcmd

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// testOf returns the package and the name of the test that a scenario is: "example.com/a.TestX/sub".
func testOf(scenario string) (path, name string, ok bool) {
	path, name, ok = strings.Cut(scenario, ".Test")
	return path, "Test" + name, ok
}

// maxSimilarTests is the number of similar schedules that a replay tries if the recorded one passes.
const maxSimilarTests = 100

// replay runs a failure file again.
func (s *testSearch) replay(binaries string) error {
	file, err := explore.ReadFile(s.Replay)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	test, err := s.recorded(binaries, file)
	if err != nil {
		return err
	}
	answer, err := explore.ReplayNearby(s.c.Ctx, file, test.Scenario(s.c.Ctx).Body, maxSimilarTests)
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	if s.c.Ctx.Err() != nil {
		return nil //nolint:nilerr // the caller reports the interrupt
	}
	s.c.Printf("%s\n", answer.Explain(file))
	s.result.Tests = []gotest.Searchable{{Package: test.Package.Path, Test: test.Name, Runs: answer.Tried + 1}}
	if answer.Verdict == explore.Gone {
		return nil
	}
	finding := s.replayed(test, s.Replay, file, answer)
	s.result.Findings = []gotest.Finding{finding}
	s.c.Printf("%s", finding.Text())
	if s.Debug {
		return s.debug(test, answer.Choices, finding)
	}
	return nil
}

// recorded builds the test whose failure a file has.
func (s *testSearch) recorded(binaries string, file explore.File) (gotest.Test, error) {
	path, name, ok := testOf(file.Scenario)
	if !ok {
		return gotest.Test{}, exitcode.With(exitcode.Usage, fmt.Errorf(
			"%s is not a failure of a Go test: use `windtunnel replay`", s.Replay))
	}
	s.Race = s.Race || gotest.IsRace(file)
	if err := s.build(binaries, []string{path}); err != nil {
		return gotest.Test{}, exitcode.With(exitcode.NotStarted, err)
	}
	if problem := s.packages[0].Problem; problem != "" {
		return gotest.Test{}, exitcode.With(exitcode.NotStarted, fmt.Errorf("%s: %s", path, problem))
	}
	test := s.test(s.packages[0], name)
	if names, err := test.Package.Tests(s.c.Ctx, test.Pattern()); err != nil || len(names) == 0 {
		err = cmp.Or(err, fmt.Errorf("package %s has no test %s any more", path, name))
		return test, exitcode.With(exitcode.NotStarted, fmt.Errorf("%s: %w", s.Replay, err))
	}
	return test.ForReplay(file), nil
}

// debug runs a failing test in the debugger.
func (s *testSearch) debug(test gotest.Test, choices explore.Choices, finding gotest.Finding) error {
	if len(finding.Held) > 0 && finding.Held[0].Line > 0 {
		at := finding.Held[0].Place
		s.c.Printf("\nto stop where it is held back: break %s:%d, then continue\n", at.File, at.Line)
	}
	ignored := make(chan os.Signal, 1)
	signal.Reset(os.Interrupt) // Ctrl-C stops the test, and the debugger continues
	signal.Notify(ignored, os.Interrupt)
	defer signal.Stop(ignored)
	if err := test.Debug(s.c.Ctx, choices, s.Packages); err != nil && s.c.Ctx.Err() == nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	return nil
}

// knownFailure is a failure whose file existed.
type knownFailure struct {
	cause   *explore.Failure
	finding gotest.Finding
	passes  bool // its replay does; it counts if the search finds it again
}

// findKnown returns the known failure with a cause, or nil.
func findKnown(known []knownFailure, cause *explore.Failure) *knownFailure {
	for i := range known {
		if known[i].cause.Same(cause) {
			return &known[i]
		}
	}
	return nil
}

// replayKept replays the failure files in testdata/failures of the packages. It returns the failures that are still
// there, by scenario.
func (s *testSearch) replayKept(all []gotest.Test) map[string][]knownFailure {
	known := map[string][]knownFailure{}
	for _, p := range s.packages {
		folder := p.FailureFolder(workingFolder())
		kept, unreadable := campaign.ReadCorpus(folder)
		accepted, err := gotest.ReadAccepted(folder)
		if err != nil {
			unreadable = append(unreadable, err)
		}
		for _, err := range unreadable {
			s.problem(err)
		}
		for _, k := range kept {
			test, name, ok := testOfKept(all, k.File.Scenario)
			if !ok || test.Package.Path != p.Path || s.c.Ctx.Err() != nil {
				// A failure of a simulation, or of a test that is not searched now. Packages of the module cache share
				// a folder.
				continue
			}
			if gotest.IsRace(k.File) && !s.Race {
				s.c.Printf("not replayed: %s: a data race is found only with --race\n", shortPath(k.Path))
				continue
			}
			test = test.ForReplay(k.File)
			answer, err := explore.ReplayNearby(s.c.Ctx, k.File, test.Scenario(s.c.Ctx).Body, maxSimilarTests/5)
			if err != nil {
				s.problem(fmt.Errorf("%s: %w", k.Path, err))
				continue
			}
			reason := accepted[k.Path]
			if answer.Outcome.Failure == nil {
				s.c.Printf("replayed %s: it passes now\n", shortPath(k.Path))
				if reason != "" { // a change may only have moved the moment at which it fails
					cause := gotest.CauseOf(k.File)
					f := s.finding(test, cause, k.File.Choices)
					f.Known, f.File, f.Accepted = true, k.Path, reason
					known[name] = append(known[name], knownFailure{cause, f, true})
				}
				continue
			}
			s.c.Printf("replayed %s: it still fails\n", shortPath(k.Path))
			f := s.replayed(test, k.Path, k.File, answer)
			f.Accepted = reason
			known[name] = append(known[name], knownFailure{cause: answer.Outcome.Failure, finding: f})
		}
	}
	return known
}

// replayed returns the finding of a failure file that still fails.
func (s *testSearch) replayed(test gotest.Test, path string, file explore.File, answer explore.Answer) gotest.Finding {
	f := s.finding(test, answer.Outcome.Failure, answer.Choices)
	f.Known, f.File, f.Replay = true, path, s.replayCommand(path)
	if account, err := test.Describe(s.c.Ctx, answer.Choices); err == nil {
		f.Held, f.Machines, f.Steps = account.Held, account.Machines, account.Steps
		if answer.Verdict != explore.Identical { // which choices matter is not known any more
			file.Choices, file.ShrunkFrom = answer.Choices, 0
		}
		s.drawCluster(&f, file, account)
	}
	return f
}

// testOfKept returns the test to which a kept failure belongs, as it has to be run for it, and the scenario of the
// search. A failure that was found in subtests, by -run TestX/sub, belongs to the whole test, too.
func testOfKept(all []gotest.Test, kept string) (test gotest.Test, scenario string, ok bool) {
	path, name, _ := testOf(kept)
	top, _, _ := strings.Cut(name, "/")
	for _, wanted := range []string{name, top} {
		for _, test := range all {
			if test.Package.Path == path && test.Name == wanted {
				test.Name = name
				return test, path + "." + wanted, true
			}
		}
	}
	return gotest.Test{}, "", false
}
