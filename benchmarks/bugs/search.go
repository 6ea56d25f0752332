package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/base/scratch"
)

// outcome is what the search of a test has found.
type outcome struct {
	runs     int
	failures []failure
}

// rate returns how many of the runs have failed: "3 of 20".
func (o outcome) rate() string {
	failed := 0
	for _, f := range o.failures {
		failed += f.Times
	}
	return fmt.Sprintf("%d of %d", failed, o.runs)
}

// failure describes the first run that has failed in a particular way.
type failure struct {
	Kind      string                `json:"kind"`
	Key       string                `json:"key"`
	Message   string                `json:"message"`
	Store     *control.StoreFailure `json:"store"` // set if the check of an embedded store has failed
	EndedNode string                `json:"ended_node"`
	Times     int                   `json:"times"`
	Disks     string                `json:"disks"` // the folder of the kept disks, relative to the package
	File      string                `json:"file"`
	Replay    string                `json:"replay"`

	confirmed bool // an ordinary build has shown the failure, too
}

// measureSubjects searches the subjects, which are third-party embedded stores or servers, and prints a table of the
// results. pkg is "stores" or "servers".
func (s settings) measureSubjects(ctx context.Context, pkg string, all []subject) error {
	chosen, err := choose(all, s.only)
	if err != nil {
		return err
	}
	rows := make([]row, len(chosen))
	for i, subject := range chosen {
		if rows[i], err = s.measure(ctx, pkg, subject); err != nil {
			return fmt.Errorf("%s: %w", subject, err)
		}
	}
	fmt.Print("\n" + table(pkg, rows))
	return judge(rows)
}

// measure searches the two tests of a subject: with and without its safest setting, such as a sync after each write.
// Both are in the package pkg.
func (s settings) measure(ctx context.Context, pkg string, of subject) (r row, err error) {
	r.subject = of
	if r.version, err = goCommand(ctx, clusters, "list", "-m", "-f", "{{.Version}}", of.module); err != nil {
		return r, err
	}
	seeds := cmp.Or(s.seeds, map[string]int{"stores": storeSeeds, "servers": serverSeeds}[pkg])
	for i, test := range []string{of.with.test, of.without.test} {
		fmt.Printf("%s, %d runs\n", test, seeds)
		if r.outcomes[i], err = s.searchAgain(ctx, pkg, test, seeds); err != nil {
			return r, err
		}
		for at := range r.outcomes[i].failures {
			f := &r.outcomes[i].failures[at]
			fmt.Printf("  in %d: %s\n    in %s: %s\n", f.Times, firstLines(f.Message), pkg, f.Replay)
			if pkg == "stores" {
				if f.confirmed, err = s.confirm(ctx, of, i == 1, *f); err != nil {
					return r, err
				}
			}
		}
	}
	if pkg == "servers" {
		r.runs = s.runs
		r.same, err = s.repeat(ctx, of.with.test)
	}
	return r, err
}

// firstLines returns the first two lines of a text, joined into one line.
func firstLines(text string) string {
	return regexp.MustCompile(`\s+`).ReplaceAllString(regexp.MustCompile(`^.*\n?.*`).FindString(text), " ")
}

// searchAgain searches the test of a store or server. It first removes the failure files of an earlier search, which
// would otherwise be replayed.
func (s settings) searchAgain(ctx context.Context, pkg, test string, seeds int) (outcome, error) {
	earlier, err := filepath.Glob(filepath.Join(clusters, pkg, "testdata", "failures", pkg+"."+test+"-*"))
	for _, name := range earlier {
		err = errors.Join(err, scratch.Remove(name))
	}
	if err != nil {
		return outcome{}, err
	}
	return s.search(ctx, filepath.Join(clusters, pkg), 1, seeds, "--run=^"+test+"$")
}

// search searches the one test of a folder that the flags select.
func (s settings) search(ctx context.Context, folder string, seed, runs int, flags ...string) (outcome, error) {
	command := exec.CommandContext(ctx, s.windtunnel(), "test", "--json", "--for=24h", "--shrink=0", "--no-plain",
		fmt.Sprint("--seed=", seed), fmt.Sprint("--seeds=", runs))
	command.Args = append(command.Args, flags...)
	command.Dir = folder
	var messages bytes.Buffer
	command.Stderr = &messages
	out, err := command.Output()
	if err != nil && command.ProcessState.ExitCode() != 1 { // exit code 1 means that a failure was found
		return outcome{}, fmt.Errorf("windtunnel test: %w\n%s%s", err, out, &messages)
	}
	return parseOutcome(out)
}

// parseOutcome reads the lines of `windtunnel test --json` for one test.
func parseOutcome(lines []byte) (o outcome, err error) {
	ended := false
	for text := range bytes.Lines(lines) {
		var line struct {
			Type, Reason string
			Runs         int
			failure
		}
		if err := json.Unmarshal(text, &line); err != nil {
			return o, err
		}
		switch {
		case line.Type == "problem", line.Reason != "":
			return o, errors.New(line.Reason + line.Message)
		case line.Type == "test":
			o.runs = line.Runs
		case line.Type == "failure":
			o.failures = append(o.failures, line.failure)
		}
		ended = line.Type == "end"
	}
	if !ended {
		return o, errors.New("windtunnel test has printed no totals")
	}
	return o, nil
}

// repeat runs one seed of a test of servers several times. It returns the number of runs, or an error if they differ.
// It calls an internal test of windtunnel, because only internal tests can read the trace hash of a run.
func (s settings) repeat(ctx context.Context, test string) (same int, err error) {
	folder, err := filepath.Abs(clusters + "/servers")
	if err != nil {
		return 0, err
	}
	out, err := goCommand(ctx, root, "test", "./internal/search/clusterhost/nodes", "-count=1", "-timeout=0", "-v",
		"-run=^TestOneSeedRepeatsAnyCluster$", "-args", folder, test, strconv.Itoa(s.runs))
	if err != nil || !strings.Contains(out, "--- PASS: TestOneSeedRepeatsAnyCluster") {
		return 0, errors.Join(fmt.Errorf("%s: the runs of one seed are not all the same:\n%s", test, out), err)
	}
	fmt.Printf("%s, all %d runs of one seed are the same\n", test, s.runs)
	return s.runs, nil
}
