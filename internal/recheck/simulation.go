package recheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// maxAttempts is how often the search of a simulation starts at most. Each failure ends it.
const maxAttempts = 10

// searchSimulation searches with package simtest, in the version of the code. Without a replay it continues after the
// failure, so that answers about two versions can be compared by their other failures.
func (q Question) searchSimulation(ctx context.Context, scratch string, a *Answer) error {
	folders, err := goCommand(ctx, "list", "-tags="+q.Tags, "-f={{.Dir}}\n{{.Module.Dir}}", q.Package)
	if err != nil {
		return err
	}
	folder, module, _ := strings.Cut(folders, "\n")
	if !isWithin(filepath.Dir(scratch), module) {
		return fmt.Errorf("package %s is not in this repository", q.Package)
	}
	kept := filepath.Join(folder, "testdata", "failures")
	for attempt, left := 0, q.Seeds; left > 0 && attempt < maxAttempts && (a.Found == nil || !q.Replay); attempt++ {
		// A kept failure that returns would prevent the search.
		err = errors.Join(os.RemoveAll(kept), os.RemoveAll(filepath.Join(module, "testdata", "failures")))
		if err == nil && q.Replay && attempt == 0 {
			_, err = q.File.Write(kept)
		}
		if err != nil {
			return err
		}
		runs, failure, err := q.check(ctx, filepath.Join(scratch, fmt.Sprint(attempt)), attempt, left)
		if err != nil {
			return err
		}
		left -= runs
		switch {
		case failure.Key == "" && runs == 0:
			return fmt.Errorf("%s has had no run", q.File.Scenario)
		case failure.Key == "":
			a.Clean += runs
		case same(q.failure(), failure):
			a.Clean, a.Found = a.Clean+max(runs-1, 0), &failure
		default:
			a.Clean += max(runs-1, 0)
			a.addOther(failure, 1)
		}
	}
	return nil
}

// isWithin reports whether a path is below a folder.
func isWithin(folder, path string) bool {
	folder, badFolder := filepath.EvalSymlinks(folder)
	path, badPath := filepath.EvalSymlinks(path)
	short, err := filepath.Rel(folder, path)
	return errors.Join(badFolder, badPath, err) == nil && filepath.IsLocal(short)
}

// check runs the test once, and returns its number of runs and the failure that has ended them, if there is one.
func (q Question) check(ctx context.Context, out string, attempt, seeds int) (int, explore.FileFailure, error) {
	report := out + ".jsonl"
	_, failed := goCommand(ctx, "test", "-count=1", "-vet=off", "-tags="+q.Tags, q.Package, "-run", q.Pattern,
		"-sim.report="+report, "-sim.out="+out, "-sim.shrink=0",
		fmt.Sprint("-sim.seed=", explore.SeedAt(^q.Seed, attempt+1)), fmt.Sprint("-sim.seeds=", seeds))
	text, _ := os.ReadFile(report) // if there is none, the output says why
	for line := range bytes.Lines(text) {
		var checked struct {
			Scenario, Key string
			Runs          int
		}
		if json.Unmarshal(line, &checked) != nil || checked.Scenario != q.File.Scenario {
			continue
		}
		written, _ := findings.Read(out)
		for _, k := range written {
			if k.File.Scenario == checked.Scenario {
				return checked.Runs, k.File.Failure, nil
			}
		}
		if checked.Key == "" { // The test may have failed outside of its runs.
			return checked.Runs, explore.FileFailure{}, failed
		}
		failure := explore.FileFailure{}
		if checked.Runs == 0 { // of the replay, only the key is known
			failure = q.failure()
		}
		failure.Key = checked.Key
		return checked.Runs, failure, nil
	}
	if failed == nil {
		failed = fmt.Errorf("no test has searched %s", q.File.Scenario)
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
