package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/sim/mutate"
)

// checkout is a version of windtunnel, and the folder of its command and results.
type checkout struct {
	root, out string
	mayFail   bool // its searches are timed although they find failures, which a later version has fixed
}

var errNoScenario = errors.New("no such scenario")

func build(ctx context.Context, root, out string) (checkout, error) {
	out, err := filepath.Abs(out)
	if err != nil {
		return checkout{}, err
	}
	c := checkout{root: root, out: out}
	_, err = c.execute(ctx, "go", "build", "-o", c.command(), "./cmd/windtunnel")
	return c, err
}

func (c checkout) command() string { return filepath.Join(c.out, "windtunnel") }

// execute runs a program in the checkout, and returns its CPU time, also if it exits with an error.
func (c checkout) execute(ctx context.Context, name string, args ...string) (time.Duration, error) {
	command := exec.CommandContext(ctx, name, args...)
	command.Dir = c.root
	text, err := command.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s %s in %s: %w\n%s", filepath.Base(name), args[0], c.root, err, text)
	}
	if command.ProcessState == nil {
		return 0, err
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), err
}

// warmUp is the number of runs in which a process starts, grows its heap and repeats runs to check that they are
// deterministic. A search of minutes hardly notices these costs.
const warmUp = 16

// timeRun returns the mean CPU time of some runs of a scenario, after the first ones.
func (c checkout) timeRun(ctx context.Context, scenario string, base, seeds int) (time.Duration, error) {
	first, err := c.timeSearch(ctx, scenario, base, warmUp)
	if err != nil {
		return 0, err
	}
	all, err := c.timeSearch(ctx, scenario, base, warmUp+seeds)
	return (all - first) / time.Duration(seeds), err
}

func (c checkout) timeSearch(ctx context.Context, scenario string, base, seeds int) (time.Duration, error) {
	search := filepath.Join(c.out, "search-"+scenario)
	defer os.RemoveAll(search) // otherwise the next search continues this one
	took, err := c.execute(ctx, c.command(), "sim", scenario, "--seed", strconv.Itoa(base),
		"--seeds", strconv.Itoa(seeds), "--parallel", "1", "--shrink", "0s", "--out", search)
	switch exit, exited := errors.AsType[*exec.ExitError](err); {
	case exited && exit.ExitCode() == exitcode.Usage:
		return 0, fmt.Errorf("%w: %w", errNoScenario, err)
	case exited && exit.ExitCode() == exitcode.Failed && c.mayFail:
		return took, nil
	}
	return took, err
}

func (c checkout) mutants() ([]mutate.Mutant, error) {
	return mutate.Load(filepath.Join(c.root, "testdata", "mutants"))
}

// survival returns the mean number of runs until each of some mutants is caught.
func (c checkout) survival(ctx context.Context, ids []string, bases int) (map[string]float64, error) {
	kept := filepath.Join(c.out, fmt.Sprintf("mutants-%d.jsonl", bases))
	_, err := c.execute(ctx, "go", slices.Concat([]string{
		"run", "./sim/mutate/mutants", "-bases", strconv.Itoa(bases), "-strategies", "random", "-timeout", "20m",
		"-resume", kept,
	}, ids)...)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(kept)
	if err != nil {
		return nil, err
	}
	runs := map[string]float64{}
	for line := range bytes.Lines(text) {
		var result struct {
			Mutant string `json:"mutant"`
			mutate.Score
		}
		if err := json.Unmarshal(line, &result); err != nil {
			return nil, fmt.Errorf("%s: %w", kept, err)
		}
		runs[result.Mutant] = meanRuns(result.Score)
	}
	return runs, nil
}
