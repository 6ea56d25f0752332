package search

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// TestOf returns the package and the name of the test that a scenario is: "example.com/a.TestX/sub".
func TestOf(scenario string) (path, name string, ok bool) {
	if path, name, ok = journey.GroupOf(scenario); ok {
		return path, name, true
	}
	path, name, ok = strings.Cut(scenario, ".Test")
	return path, "Test" + name, ok
}

// maxSimilarTests is the number of similar schedules that a replay tries if the recorded one passes.
const maxSimilarTests = 100

// Replay runs the failure of a Go test again, and prints it. With Config.Debug, the test then runs in the debugger,
// whose flags are dlvFlags. An error means that it could not run.
func (s *Engine) Replay(kept findings.Kept, dlvFlags []string) (Result, error) {
	test, file, err := s.Recorded(kept.File)
	if err != nil {
		return s.result, ErrorIn(kept.Path, err)
	}
	kept.File = file
	replayed, err := s.replayFile(test, kept, maxSimilarTests)
	if err := cmp.Or(s.programsErr(), err, s.ctx.Err()); err != nil {
		return s.result, err
	}
	s.printf("%s\n", replayed.Explain(kept.File))
	s.printf("%s", run.ChangedServers(kept.File, replayed.Outcome))
	s.result.Tests = []Searchable{{Package: test.Package.Path, Test: test.Name, Runs: replayed.Tried + 1}}
	defer func() { s.result.setStatuses() }()
	if replayed.Verdict == explore.Gone {
		return s.result, nil
	}
	finding := s.replayed(test, replayed)
	s.result.Findings = []explain.Finding{finding}
	s.printf("%s", finding.Text())
	if s.Debug {
		err = s.debug(test, replayed.Choices, finding, dlvFlags)
	}
	return s.result, err
}

// ErrorIn adds the path of a failure file to an error of Recorded.
func ErrorIn(path string, err error) error {
	if untrusted, ok := errors.AsType[untrustedSetup](err); ok {
		return untrustedSetup{path, untrusted.flags}
	}
	return fmt.Errorf("%s: %w", path, err)
}

// replayFile runs the schedule of a failure, and then similar ones. A run without a result is an error, not a failure.
func (s *Engine) replayFile(test run.Test, kept findings.Kept, similar int) (findings.Replayed, error) {
	replayed, err := kept.Replay(s.ctx, test.Scenario(s.ctx).Body, similar)
	if unknown := replayed.Outcome.Unknown; err == nil && len(unknown) > 0 {
		err = fmt.Errorf("%s: the test cannot run: %s", kept.Path, unknown[0])
	}
	return replayed, err
}

// Recorded builds the test whose failure a file has, and returns both as run.Test.ForReplay does.
func (s *Engine) Recorded(file explore.File) (run.Test, explore.File, error) {
	if err := s.Open(file); err != nil {
		return run.Test{}, file, err
	}
	path, name, _ := TestOf(file.Scenario)
	test := s.test(s.packages[0], name)
	if names, err := test.List(s.ctx, test.Pattern()); err != nil || len(names) == 0 {
		return test, file, cmp.Or(err, fmt.Errorf("package %s has no test %s any more", path, name))
	}
	test, file = test.ForReplay(s.ctx, file)
	s.printf("%s", s.localhost.Notices())
	return test, file, nil
}

// debug runs a failing test in the debugger.
func (s *Engine) debug(test run.Test, choices explore.Choices, finding explain.Finding, flags []string) error {
	if len(finding.Delays) > 0 && finding.Delays[0].Line > 0 {
		at := finding.Delays[0].Place
		s.printf("\nto stop where it is delayed: break %s:%d, then continue\n", at.File, at.Line)
	}
	ignored := make(chan os.Signal, 1)
	signal.Reset(os.Interrupt) // Ctrl-C stops the test, and the debugger continues
	signal.Notify(ignored, os.Interrupt)
	defer signal.Stop(ignored)
	var err error
	if s.DebugNode == "" {
		err = test.Debug(s.ctx, choices, flags)
	} else {
		err = test.DebugNode(s.ctx, choices, s.DebugNode, flags, s.Out)
	}
	if err != nil {
		return err
	}
	// The test's own process prints PASS if the failure is a leak, a broken assertion, or that of a node.
	s.printf("the debugger has ended; the recorded run fails: %s\n", finding.Key)
	return nil
}

// knownFailure is a failure whose file existed.
type knownFailure struct {
	finding explain.Finding
	passes  bool // Its replay passes, so it counts only if the search finds it again.
	// guessedKey is the key in its file if a released version has derived that from the output of the test.
	guessedKey string
}

// knownAs returns the known failure that the search has found again, or nil. If a file of a released version passes
// now, its key is still the old one, so it takes a run to find out whether the new failure would have had that key.
func (s *Engine) knownAs(scenario string, found explore.Found) *knownFailure {
	if k := s.known.Find(scenario, found.Outcome.Failure); k != nil {
		return k
	}
	guessed := slices.DeleteFunc(s.known.Of(scenario), func(k *knownFailure) bool { return k.guessedKey == "" })
	if len(guessed) == 0 || found.Outcome.Failure.Blocked {
		return nil
	}
	r, err := s.tests[scenario].Run(s.ctx, run.Options{Chooser: choice.NewReplayer(found.File.Choices, nil)})
	at := slices.IndexFunc(guessed, func(k *knownFailure) bool { return r.HadKey(k.guessedKey) })
	if err != nil || at < 0 {
		return nil
	}
	return guessed[at]
}

// replayKept replays the failure files in testdata/failures of the packages, and notes the failures that still exist.
func (s *Engine) replayKept(all []run.Test) {
	for _, p := range s.packages {
		folder := p.FailureFolder(workingFolder())
		kept, unreadable := findings.Read(folder)
		accepted, err := gotest.ReadAccepted(folder)
		if err != nil {
			unreadable = append(unreadable, err)
		}
		for _, err := range unreadable {
			s.problem(err)
		}
		for _, k := range kept {
			// Others are failures of a simulation, or of a test that is not searched now. Packages of the module cache
			// share a folder.
			test, scenario, ok := testOfKept(all, k.File.Scenario)
			if ok && test.Package.Path == p.Path && s.ctx.Err() == nil {
				s.replayOne(test, scenario, k, accepted[k.Path])
			}
		}
	}
}

// replayOne replays a kept failure for the search of a scenario. accepted is why it does not count, if it does not.
func (s *Engine) replayOne(test run.Test, scenario string, kept findings.Kept, accepted string) {
	if verdict.IsRace(kept.File) && !s.Race {
		s.printf("not replayed: %s: a data race is found only with --race\n", shortPath(kept.Path))
		return
	}
	test, ok := s.forKept(test, kept)
	if !ok {
		return
	}
	test, kept.File = test.ForReplay(s.ctx, kept.File)
	replayed, err := s.replayFile(test, kept, maxSimilarTests/5)
	if err != nil {
		if s.ctx.Err() == nil {
			s.problem(err)
		}
		return
	}
	s.printf("%s", run.ChangedServers(kept.File, replayed.Outcome))
	cause, failure := replayed.Outcome.Failure, knownFailure{passes: replayed.Outcome.Failure == nil}
	inFolder := filepath.Dir(kept.Path) == s.Folder
	if inFolder {
		s.Recorder.Replayed(replayed)
	}
	if failure.passes {
		s.printf("replayed %s: %s\n", shortPath(kept.Path), s.describePass(replayed))
		if accepted == "" {
			return
		}
		cause = verdict.CauseOf(kept.File) // a change may only have moved the moment at which it fails
		failure.finding = s.finding(test, cause, kept.File.Choices)
		failure.finding.Known, failure.finding.File = true, kept.Path
		s.describeGroup(&failure.finding)
		if run.HasGuessedKey(kept.File) {
			failure.guessedKey = cause.Key
		}
	} else {
		s.printf("replayed %s: it still fails\n", shortPath(kept.Path))
		failure.finding = s.replayed(test, replayed)
	}
	failure.finding.Accepted = accepted
	known := s.known.Find(scenario, cause)
	switch {
	case known == nil && accepted == "":
		// The replay has the line of today's code: a failure at another line of the function is another bug.
		known, _ = s.known.Add(scenario, &explore.Failure{Key: cause.Key})
		*known = failure
	case known == nil:
		known, _ = s.known.Add(scenario, cause)
		*known = failure
	case inFolder: // the folder has no list of accepted failures, and may have a copy of one
		failure.finding.Accepted = known.finding.Accepted
	case known.finding.Accepted != "" && !failure.passes: // of several files, one that fails the search is reported
		*known = failure
	}
	if !failure.passes {
		s.record(failure.finding)
	}
}

// replayed returns the finding of a failure file that still fails.
func (s *Engine) replayed(test run.Test, r findings.Replayed) explain.Finding {
	f := s.finding(test, r.Outcome.Failure, r.Choices)
	f.Known, f.File, f.Replay = true, r.Path, s.replayCommand(r.Path)
	if a, err := explain.Describe(s.ctx, test, r.Outcome.Failure, r.Choices); err == nil {
		describe(&f, a, r.Choices)
		if r.Verdict != explore.Identical { // which choices matter is not known any more
			r.File.Choices, r.File.ShrunkFrom = r.Choices, 0
		}
		s.writeCluster(&f, r.Kept, a)
	}
	s.describeGroup(&f)
	return f
}

// testOfKept returns the test to which a kept failure belongs, as it has to be run for it, and the scenario of the
// search. A failure that was found in subtests, by -run TestX/sub, belongs to the whole test, too.
func testOfKept(all []run.Test, kept string) (test run.Test, scenario string, ok bool) {
	path, name, _ := TestOf(kept)
	top, _, _ := strings.Cut(name, "/")
	for _, wanted := range []string{name, top} {
		for _, test := range all {
			if test.Package.Path == path && test.Name == wanted {
				test.Name = name
				return test, path + "." + wanted, true
			}
		}
	}
	return run.Test{}, "", false
}
