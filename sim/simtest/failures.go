package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/stop"
)

// newPipeline returns the pipeline for the failures of the scenarios. caller is the test that has no subtests for them.
func (s suite) newPipeline(caller string) *findings.Pipeline {
	testOf := func(scenario string) string {
		if s.tests == nil {
			return caller
		}
		return s.tests[s.indexOf(scenario)]
	}
	p := &findings.Pipeline{
		Similar: nearbyKept, Shrink: *simFlags.shrink, AllowUnjudged: s.options.AllowUnjudged,
		ReplayCommand: func(scenario, path string) string { return replayCommand(testOf(scenario), path) },
		SeedCommand:   func(found explore.Found) string { return seedCommand(testOf(found.File.Scenario), found) },
	}
	p.Source, _ = os.Getwd() // Without it, a file has no lines.
	if fuzzing() {
		p.Shrink = min(p.Shrink, maxShrinkWhileFuzzing)
	}
	return p
}

func (s suite) indexOf(scenario string) int {
	return slices.IndexFunc(s.scenarios, func(c explore.Scenario) bool { return c.Name == scenario })
}

// failuresOf shrinks the failure of a report, writes its file, and returns what is wrong, as text.
func (s suite) failuresOf(t *testing.T, i int, r explore.Report) (wrong []string, shrinking reportShrinking) {
	t.Helper()
	if r.Diverged != nil {
		wrong = append(wrong, s.diverged(t, i, r.Diverged))
	}
	if len(r.Found) == 0 {
		return wrong, shrinking
	}
	var err error
	if s.pipeline.Folder, err = outFolder(t); err != nil {
		t.Error(err)
	}
	ctx, cancel := searchContext(t)
	defer cancel()
	causes := s.pipeline.Finish(ctx, s.scenarios[i].Body, r)
	c := causes[len(causes)-1]
	text := c.Story.Text()
	switch failure := c.Story.Outcome.Failure; {
	case c.Diverged != nil:
		text = fmt.Sprintf("failed at first (%s), but %s", failure.Key, s.diverged(t, i, c.Diverged))
	case c.Err != nil: // The failure is more important.
		text += fmt.Sprintf("no failure file: %v\n", c.Err)
	case !failure.Blocked:
		text += draw(c.Failure)
	}
	if c.Story.Shrunk > 0 {
		shrinking = reportShrinking{
			Before: len(r.Found[0].File.Choices), After: len(c.File.Choices), Unverified: c.File.Unverified,
			Runs: c.Story.Runs, Milliseconds: c.Took.Milliseconds(),
		}
	}
	return append(wrong, text), shrinking
}

// maxShrinkWhileFuzzing stays well below the 10 s after which go test's fuzzer takes an input for a deadlock.
const maxShrinkWhileFuzzing = 3 * time.Second

// fuzzing reports whether go test's fuzzer is running.
func fuzzing() bool { return flagValue("test.fuzz") != "" || flagValue("test.fuzzworker") == "true" }

// outFolder returns the folder for failure files. It uses t.ArtifactDir only with -artifacts: otherwise that
// folder is deleted after the test, and the failure could not be replayed.
func outFolder(t *testing.T) (string, error) {
	switch {
	case *simFlags.out != "":
		return fromRoot(*simFlags.out)
	case flagValue("test.artifacts") == "true":
		return t.ArtifactDir(), nil
	}
	return filepath.Join(os.TempDir(), "windtunnel-failures"), nil
}

// Maximum numbers of similar schedules that are tried before a recorded failure counts as gone: for a file
// given by -sim.replay, and for each kept failure, which stays gone in most runs of the suite.
const (
	nearbyReplay = 200
	nearbyKept   = 20
)

// replay runs the file given by -sim.replay and fails t if it still fails in any way.
func (s suite) replay(t *testing.T) {
	t.Helper()
	path, err := fromRoot(*simFlags.replay)
	if err != nil {
		t.Fatal(err)
	}
	if _, missing := os.Stat(path); missing != nil { // probably typed relative to the package's folder
		if _, err := os.Stat(*simFlags.replay); err == nil {
			path = *simFlags.replay
		}
	}
	file, err := explore.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	at := s.indexOf(file.Scenario)
	if at < 0 {
		t.Fatalf("-sim.replay: %s is a failure of %s, and this is %s: choose the test with -run",
			*simFlags.replay, file.Scenario, t.Name())
	}
	if point := (stop.Point{Step: *simFlags.until, Text: *simFlags.stopAt}); point.IsSet() {
		if s.bodies == nil {
			t.Fatal("-sim.until and -sim.break need a test that calls Check, CheckWith or Budget")
		}
		text, failed := point.Replay(file, s.bodies[at])
		fmt.Fprint(t.Output(), text)
		if failed {
			t.Fail()
		}
		return
	}
	ctx, cancel := searchContext(t)
	defer cancel()
	body, command := s.scenarios[at].Body, replayCommand(s.test(t, at), path)
	r, err := findings.Kept{Path: path, File: file}.Replay(ctx, body, nearbyReplay, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(t.Output(), r.Explain(file))
	if err := appendReplay(file, r.Answer); err != nil {
		t.Error(err)
	}
	if r.Verdict == explore.Gone {
		hint(t)
		return
	}
	f := r.Failure(command)
	if *simFlags.explain {
		f = r.Explained(ctx, body, command)
	}
	finding{failures: []string{f.Story.Text() + draw(f)}}.reportTo(t)
}

// replayKept replays the files that a scenario has in testdata/failures of the package and of the module. The finding
// has the failures that have returned.
func (s suite) replayKept(t testing.TB, scenario explore.Scenario) finding {
	t.Helper()
	here := s.pipeline.Source
	kept, errs := findings.Read(filepath.Join(here, "testdata", "failures"))
	if root := findings.ModuleOf(here); root != "" && root != here {
		more, unreadable := findings.Read(filepath.Join(root, "testdata", "failures"))
		kept, errs = append(kept, more...), append(errs, unreadable...)
	}
	replayed, undecided := s.pipeline.Replay(t.Context(), scenario, kept)
	if err := errors.Join(append(errs, undecided...)...); err != nil {
		t.Fatal(err)
	}
	f := finding{report: explore.Report{Scenario: scenario.Name, Base: s.options.Base}}
	for _, r := range replayed {
		if r.Verdict != explore.Gone {
			f.keptKey = cmp.Or(f.keptKey, r.Outcome.Failure.Key)
			text := r.Failure(s.pipeline.ReplayCommand(scenario.Name, r.Path)).Story.Text()
			f.failures = append(f.failures, "a kept failure is back: "+r.Explain(r.File)+"\n"+text)
		}
	}
	return f
}
