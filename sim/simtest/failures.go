package simtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/stop"
	"github.com/windtunnel/windtunnel/sim/story"
)

// reportFound shrinks a failure, writes its file and returns its description. If the file cannot be written, the
// description says so, because the failure is more important.
func reportFound(t *testing.T, body explore.Body, base uint64, found explore.Found, test string) (
	text string, shrinking reportShrinking,
) {
	f := findings.AsFound(base, found)
	if found.Outcome.Failure.Blocked {
		f.Story.Replay = seedCommand(test, found)
		return f.Story.Text(), shrinking
	}
	limit := *simFlags.shrink
	if fuzzing() {
		limit = min(limit, maxShrinkWhileFuzzing)
	}
	if limit > 0 {
		began := time.Now()
		ctx, cancel := searchContext(t)
		defer cancel()
		f, _ = findings.Shrink(ctx, explore.Shrinking{For: limit}, body, base, found) // it repeats
		shrinking = reportShrinking{
			Before: len(found.File.Choices), After: len(f.File.Choices), Unverified: f.File.Unverified,
			Runs: f.Story.Runs, Milliseconds: time.Since(began).Milliseconds(),
		}
	}
	f.File = withEvidence(f.File, found)
	folder, err := outFolder(t)
	if err == nil {
		err = f.Write(folder, func(path string) string { return replayCommand(test, path) })
	}
	if err != nil {
		return f.Story.Text() + fmt.Sprintf("no failure file: %v\n", err), shrinking
	}
	return f.Story.Text() + draw(f), shrinking
}

// withEvidence adds to the file of a failure what `windtunnel verify` judges a fix by. A search ends at its first
// failure, and the runs of go test's fuzzer are not counted.
func withEvidence(file explore.File, found explore.Found) explore.File {
	if !fuzzing() {
		file = evidence.Rate{Failed: 1, Runs: found.Index + 1}.AddTo(file)
	}
	module, noModule := moduleRoot()
	folder, noFolder := os.Getwd()
	switch {
	case noModule != nil || noFolder != nil:
		return file
	case file.Failure.Invariant:
		return evidence.AddLines(file, module, evidence.Naming(module, folder, file.Failure.Key)...)
	}
	return evidence.AddLines(file, module)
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
	at := slices.IndexFunc(s.scenarios, func(c explore.Scenario) bool { return c.Name == file.Scenario })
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
	lastProgress := time.Now()
	answer, err := explore.Nearness{Runs: nearbyReplay, Progress: func(tried int) {
		if tried == 0 || time.Since(lastProgress) > time.Second { // go test -v shows it immediately
			lastProgress = time.Now()
			fmt.Fprintf(t.Output(), "the replay passes; %d of at most %d schedules next to it were tried\n",
				tried, nearbyReplay)
		}
	}}.Replay(ctx, file, s.scenarios[at].Body)
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(t.Output(), answer.Explain(file))
	if err := appendReplay(file, answer); err != nil {
		t.Error(err)
	}
	if answer.Verdict != explore.Gone {
		runStory := story.OfReplay(file, answer, "")
		if *simFlags.explain {
			runStory = story.Explain(ctx, s.scenarios[at].Body, file, answer)
		}
		runStory.Replay = replayCommand(s.test(t, at), path)
		finding{failures: []string{runStory.Text() + draw(findings.Failure{File: file, Story: runStory})}}.reportTo(t)
	} else {
		hint(t)
	}
}

// replayKept replays the failures that are kept for a scenario. It returns descriptions of those that have returned,
// and the key of the first. With allowUnjudged, a history that is not judged in time does not count.
func replayKept(ctx context.Context, scenario explore.Scenario, test string, allowUnjudged bool) (
	returned []string, key string, err error,
) {
	files, err := keptFiles()
	if err != nil {
		return nil, "", err
	}
	for _, kept := range files {
		if kept.File.Scenario != scenario.Name {
			continue
		}
		r, err := kept.Replay(ctx, scenario.Body, nearbyKept)
		if err != nil {
			return nil, "", err
		}
		if r.Verdict != explore.Gone && !(allowUnjudged && r.Unjudged()) {
			key = cmp.Or(key, r.Outcome.Failure.Key)
			text := r.Failure(replayCommand(test, r.Path)).Story.Text()
			returned = append(returned, "a kept failure is back: "+r.Explain(r.File)+"\n"+text)
		}
	}
	return returned, key, nil
}

// keptFiles returns the files in testdata/failures of the package and of the module.
func keptFiles() ([]findings.Kept, error) {
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	kept, unreadable := findings.Read(filepath.Join(here, "testdata", "failures"))
	if root, err := moduleRoot(); err == nil && root != here {
		more, moreUnreadable := findings.Read(filepath.Join(root, "testdata", "failures"))
		kept, unreadable = append(kept, more...), append(unreadable, moreUnreadable...)
	}
	return kept, errors.Join(unreadable...)
}
