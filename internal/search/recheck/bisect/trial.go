package bisect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/scratch"
	"github.com/windtunnel/windtunnel/internal/search/recheck"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// The entries of the temporary folder of a bisection.
const (
	planFile    = "plan.json"
	caveatsFile = "caveats.json" // what may have hidden the failure in the latest step
	treeFolder  = "tree"
)

// Plan says how each commit is tested.
type Plan struct {
	recheck.Question        // which failure to look for, and how
	Prefix           string // the working directory within the work tree; Run sets it
}

// verdict is the exit code of a step, as git bisect run reads it.
type verdict int

const (
	passes     verdict = 0 // The failure was not seen. There may be caveats.
	fails      verdict = 1
	untestable verdict = 125
	aborted    verdict = 128
)

// Step tests the commit in the work tree of a bisection's folder, and returns the exit code for git bisect run. number
// selects the seed, and only number 0 first replays the recorded failure. Step changes the working directory and
// TMPDIR.
func Step(ctx context.Context, folder string, number int, progress io.Writer) (exitCode int, err error) {
	var plan Plan
	if err := load(folder, planFile, &plan); err != nil {
		return int(aborted), err
	}
	own, err := os.MkdirTemp(folder, "trial-")
	if err != nil {
		return int(aborted), err
	}
	defer scratch.Remove(own)
	temporary := filepath.Join(folder, "tmp") // The bisection removes this folder, even if this process is killed.
	if err := errors.Join(os.MkdirAll(temporary, 0o700), os.Setenv("TMPDIR", temporary)); err != nil {
		return int(aborted), err
	}
	work := tree(filepath.Join(folder, treeFolder))
	question := plan.Question
	question.Seed, question.Replay = explore.SeedAt(plan.Seed, number), number == 0
	answer := recheck.Answer{Problem: os.Chdir(filepath.Join(string(work), plan.Prefix))}
	if answer.Problem == nil {
		answer = question.Ask(ctx, own)
	}
	// The first step runs at the bad commit, where the failure file's key still names the right line. Keep the failure
	// as this step has found it, so that later steps compare with a key of this version of windtunnel.
	if plan.Seen == nil {
		plan.Seen = answer.Found
	}
	err = errors.Join(store(folder, planFile, &plan), store(folder, caveatsFile, &answer.Caveats))
	if err := errors.Join(err, ctx.Err(), work.restore(ctx)); err != nil {
		return int(aborted), err
	}
	got, why := judge(answer)
	fmt.Fprintf(progress, "%s: %s\n", work.describe(ctx, "HEAD"), why)
	return int(got), nil
}

func judge(answer recheck.Answer) (verdict, string) {
	switch got, why := answer.Verdict(); got {
	case recheck.Fails:
		return fails, why
	case recheck.Passes, recheck.NotSeen:
		return passes, why
	default:
		return untestable, "skipped: " + why
	}
}

// shared is what a bisection and its steps pass to each other in files.
type shared interface{ *Plan | *recheck.Caveats }

func store[T shared](folder, name string, value T) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, name), text, 0o600)
}

func load[T shared](folder, name string, value T) error {
	text, err := os.ReadFile(filepath.Join(folder, name))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}
