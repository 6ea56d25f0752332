package bisect

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	verdicts "github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The entries of the temporary folder of a bisection.
const (
	planFile   = "plan.json"
	treeFolder = "tree"
)

// Plan says how each commit is tested.
type Plan struct {
	Failure explore.File
	// Package and Pattern select, as for go test, the test of package simtest that has the scenario of Failure. They
	// are empty for the failure of an ordinary test.
	Package, Pattern string
	Tags             string
	Seed             uint64
	Seeds            int           // runs of a search
	For              time.Duration // of the search of an ordinary test
	Prefix           string        // the working directory within the work tree; Run sets it
}

// verdict is the exit code of a step, as git bisect run reads it.
type verdict int

const (
	passes     verdict = 0
	fails      verdict = 1
	untestable verdict = 125
	aborted    verdict = 128
)

// trial is what one search of a commit has seen.
type trial struct {
	found        bool
	clean, other int // runs without a failure, and with another one
}

// Step tests the commit in the work tree of a bisection's folder, and returns the exit code for git bisect run. Search
// 0 begins with the recorded failure; the others know nothing of it. It changes the working directory and TMPDIR.
func Step(ctx context.Context, folder string, number int, progress io.Writer) (exitCode int, err error) {
	var plan Plan
	text, err := os.ReadFile(filepath.Join(folder, planFile))
	if err == nil {
		err = json.Unmarshal(text, &plan)
	}
	if err != nil {
		return int(aborted), err
	}
	scratch, err := os.MkdirTemp(folder, "trial-")
	if err != nil {
		return int(aborted), err
	}
	defer os.RemoveAll(scratch)
	temporary := filepath.Join(folder, "tmp") // the bisection removes it, also if this process is killed
	if err := errors.Join(os.MkdirAll(temporary, 0o700), os.Setenv("TMPDIR", temporary)); err != nil {
		return int(aborted), err
	}
	work := tree(filepath.Join(folder, treeFolder))
	plan.Seed = explore.SeedAt(plan.Seed, number)
	var t trial
	err = os.Chdir(filepath.Join(string(work), plan.Prefix))
	switch {
	case err != nil:
	case plan.Package == "":
		t, err = plan.searchTest(ctx, scratch, number == 0)
	default:
		t, err = plan.searchSimulation(ctx, scratch, number == 0)
	}
	if err := errors.Join(ctx.Err(), work.restore(ctx)); err != nil {
		return int(aborted), err
	}
	got, why := t.judge(err)
	fmt.Fprintf(progress, "%s: %s\n", work.describe(ctx, "HEAD"), why)
	return int(got), nil
}

func (t trial) judge(failed error) (verdict, string) {
	switch {
	case t.found:
		return fails, "fails"
	case failed != nil:
		return untestable, fmt.Sprintf("skipped: %.500v", failed)
	case t.clean <= t.other:
		return untestable, "skipped: it fails in another way"
	}
	return passes, "passes " + campaign.Plural(t.clean, "run")
}

// matches reports whether a failure is the recorded one, perhaps at another line of its file.
func (p Plan) matches(got explore.FileFailure) bool {
	want := p.Failure.Failure
	if got.Key == want.Key || want.Invariant {
		return got.Key == want.Key
	}
	const digits = "0123456789"
	return strings.TrimRight(got.Key, digits) == strings.TrimRight(want.Key, digits) &&
		got.Function == want.Function && findings.Wording(got.Message) == findings.Wording(want.Message)
}

// searchTest searches an ordinary test.
func (p Plan) searchTest(ctx context.Context, scratch string, replay bool) (trial, error) {
	if replay {
		if _, err := p.Failure.Write(scratch); err != nil {
			return trial{}, err
		}
	}
	path, name, _ := search.TestOf(p.Failure.Scenario)
	engine := search.New(ctx, search.Config{
		Pattern: gotest.PatternOf(name), Tags: p.Tags, Race: verdicts.IsRace(p.Failure),
		Base: p.Seed, Seeds: p.Seeds, For: p.For, Folder: scratch,
		Out: io.Discard, Err: io.Discard, Warn: func(err error) { fmt.Fprintln(os.Stderr, err) },
	})
	defer engine.Close()
	result, err := engine.Search([]string{path})
	t := trial{clean: result.Runs()}
	for _, f := range result.Findings {
		if p.matches(explore.FileFailure{Key: f.Key, Function: f.Function, Message: f.Message}) {
			// An accepted failure is listed also if its replay passes.
			t.found = t.found || f.Times > 0 || replay && f.Accepted == ""
		} else {
			t.clean, t.other = t.clean-f.Times, t.other+f.Times
		}
	}
	for _, test := range result.Tests {
		if test.Reason != "" {
			err = errors.New(test.Reason)
		}
	}
	return t, errors.Join(append(result.Problems, err)...)
}

// maxOtherFailures is how often the search of a simulation starts again after another failure has ended it.
const maxOtherFailures = 10

// searchSimulation searches with package simtest, in the version of the commit.
func (p Plan) searchSimulation(ctx context.Context, scratch string, replay bool) (t trial, err error) {
	folders, err := goCommand(ctx, "list", "-tags="+p.Tags, "-f={{.Dir}}\n{{.Module.Dir}}", p.Package)
	if err != nil {
		return t, err
	}
	folder, module, _ := strings.Cut(folders, "\n")
	if !isWithin(filepath.Dir(scratch), module) {
		return t, fmt.Errorf("package %s is not in this repository", p.Package)
	}
	kept := filepath.Join(folder, "testdata", "failures")
	for attempt := 0; !t.found && t.clean < p.Seeds && t.other < maxOtherFailures; attempt++ {
		// A kept failure that returns would prevent the search.
		err = errors.Join(os.RemoveAll(kept), os.RemoveAll(filepath.Join(module, "testdata", "failures")))
		if err == nil && replay && attempt == 0 {
			_, err = p.Failure.Write(kept)
		}
		if err != nil {
			return t, err
		}
		runs, failure, err := p.check(ctx, filepath.Join(scratch, fmt.Sprint(attempt)), attempt, p.Seeds-t.clean)
		if err != nil {
			return t, err
		}
		t.clean += runs
		if failure.Key != "" {
			t.found, t.clean, t.other = p.matches(failure), t.clean-min(runs, 1), t.other+1
		}
	}
	return t, nil
}

// isWithin reports whether a path is below a folder.
func isWithin(folder, path string) bool {
	folder, badFolder := filepath.EvalSymlinks(folder)
	path, badPath := filepath.EvalSymlinks(path)
	short, err := filepath.Rel(folder, path)
	return errors.Join(badFolder, badPath, err) == nil && filepath.IsLocal(short)
}

// check runs the test once, and returns its number of runs and the failure that has ended them, if there is one.
func (p Plan) check(ctx context.Context, out string, attempt, seeds int) (int, explore.FileFailure, error) {
	report := out + ".jsonl"
	_, failed := goCommand(ctx, "test", "-count=1", "-vet=off", "-tags="+p.Tags, p.Package, "-run", p.Pattern,
		"-sim.report="+report, "-sim.out="+out, "-sim.shrink=0",
		fmt.Sprint("-sim.seed=", explore.SeedAt(^p.Seed, attempt+1)), fmt.Sprint("-sim.seeds=", seeds))
	text, _ := os.ReadFile(report) // if there is none, the output says why
	for line := range bytes.Lines(text) {
		var checked struct {
			Scenario, Key string
			Runs          int
		}
		if json.Unmarshal(line, &checked) != nil || checked.Scenario != p.Failure.Scenario {
			continue
		}
		written, _ := findings.Read(out)
		for _, k := range written {
			if k.File.Scenario == checked.Scenario {
				return checked.Runs, k.File.Failure, nil
			}
		}
		failure := explore.FileFailure{}
		if checked.Runs == 0 { // of the replay, only the key is known
			failure = p.Failure.Failure
		}
		failure.Key = checked.Key
		return checked.Runs, failure, nil
	}
	if failed == nil {
		failed = fmt.Errorf("no test has searched %s", p.Failure.Scenario)
	}
	return 0, explore.FileFailure{}, failed
}

// goCommand runs the go command, and returns its standard output.
func goCommand(ctx context.Context, args ...string) (string, error) {
	var problems bytes.Buffer
	c := exec.CommandContext(ctx, "go", args...)
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", args[0], err, strings.TrimSpace(problems.String()+string(out)))
	}
	return strings.TrimSpace(string(out)), nil
}
