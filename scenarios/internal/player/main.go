// Command player runs the simulations of `windtunnel demo`, which builds it twice: with a mutant, and from the
// untouched code. It links only the scenarios, and so builds much faster than windtunnel itself.
//
// Its argument is a demo.Request, and it prints one demo.Message a line. The base seed is fixed and shrinking is
// limited by runs, not by time, so the same code gives the same failure on every machine.
//
//simvet:outside a command on a real machine
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/base/garbage"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/search/demo"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/internal/simlib/story/timeline"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

const (
	baseSeed      = 1
	maxRuns       = 1000 // runs of a search; the same limit as for any mutant
	maxShrinkRuns = 1000 // the mutant F4 of the demo needs the most runs: it loses its last choice after about 800
	// maxRaceShrinkRuns applies under the race detector, where a run is slow. Little shrinking is needed there, because
	// the report of a data race already names its lines.
	maxRaceShrinkRuns = 50
)

func main() {
	restore := garbage.CollectLessOften(800)
	err := serve(os.Args[1:])
	restore()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(args []string) error {
	var request demo.Request
	if len(args) != 1 || json.Unmarshal([]byte(args[0]), &request) != nil {
		return errors.New("this program is run by `windtunnel demo`")
	}
	switch {
	case request.Search != nil:
		return search(*request.Search)
	case request.Replay != "":
		return replay(request.Replay)
	}
	return rerun(request.Rerun)
}

// send prints a message. If nobody reads it any more, SIGPIPE ends the process.
func send(m demo.Message) { _ = json.NewEncoder(os.Stdout).Encode(m) }

func scenarioNamed(id string) (explore.Scenario, error) {
	for _, s := range scenarios.All() {
		if s.ID == id {
			s.DataRaces = detector.Built // whether this program was built with -race
			return check.Scenario(s.ID, s.Play), nil
		}
	}
	return explore.Scenario{}, fmt.Errorf("no scenario %q", id)
}

// search finds a failure, shrinks it, and writes its files.
func search(request demo.SearchRequest) error {
	scenario, err := scenarioNamed(request.Scenario)
	if err != nil {
		return err
	}
	if request.Overlay != "" {
		if err := story.UseOverlay(request.Overlay); err != nil {
			return err
		}
	}
	found, err := find(scenario, request.Invariant)
	if why, is := errors.AsType[missedError](err); is {
		send(demo.Message{Missed: string(why)})
		return nil
	}
	if err != nil {
		return err
	}
	before := len(found.File.Choices)
	send(demo.Message{Shrink: &demo.Shrink{Before: before, Left: before}})
	shrinking := explore.Shrinking{Runs: maxShrinkRuns, Progress: func(p explore.Progress) {
		send(demo.Message{Shrink: &demo.Shrink{Before: before, Left: p.Choices, Runs: p.Runs}})
	}}
	if detector.Built {
		shrinking.Runs = maxRaceShrinkRuns
	}
	file, report := story.Reduce(context.Background(), shrinking, scenario.Body, baseSeed, found)
	if report.Shrunk == 0 {
		return errors.New(report.Remark)
	}
	send(demo.Message{Shrink: &demo.Shrink{Before: before, Left: len(file.Choices), Runs: report.Runs, Done: true}})

	encoded, err := file.Encode()
	if err != nil {
		return err
	}
	if err := outfile.Write(request.File, encoded); err != nil {
		return err
	}
	report.Replay = request.Replay
	err = outfile.WriteWith(request.Page, func(w io.Writer) error { return timeline.WritePage(w, report, file) })
	if err != nil {
		return err
	}
	send(demo.Message{Report: report.Summary(request.Columns)})
	return nil
}

// find returns the first failure of a scenario, which must break the invariant.
func find(scenario explore.Scenario, invariant string) (explore.Found, error) {
	var progress demo.Search
	virtual := make([]time.Duration, maxRuns) // by run, because later runs may end before the failing run does
	reports, err := explore.Campaign{
		Scenarios: []explore.Scenario{scenario}, Base: baseSeed, Seeds: maxRuns,
		Each: func(ran explore.Ran) {
			virtual[ran.Index] = ran.Outcome.Virtual
			progress.Runs++
			progress.Virtual += ran.Outcome.Virtual
			send(demo.Message{Search: &progress})
		},
	}.Explore(context.Background())
	if err != nil {
		return explore.Found{}, err
	}
	report := reports[0]
	switch {
	case report.Diverged != nil:
		return explore.Found{}, missedError(scenario.Name + " is not deterministic; see `windtunnel doctor`")
	case len(report.Found) == 0:
		return explore.Found{}, missedError(fmt.Sprintf("all %d schedules of %s passed", report.Runs, scenario.Name))
	}
	found := report.Found[0]
	if key := found.Outcome.Failure.Key; key != invariant && !strings.HasPrefix(key, invariant+" at ") {
		return found, missedError(fmt.Sprintf("seed %d failed with %q, not with %q", found.Seed, key, invariant))
	}
	done := demo.Search{Runs: found.Index + 1, Done: true, Seed: found.Seed}
	for _, d := range virtual[:done.Runs] {
		done.Virtual += d
	}
	send(demo.Message{Search: &done})
	return found, nil
}

// missedError says why a search that ran did not find the failure.
type missedError string

func (m missedError) Error() string { return string(m) }

// load reads a failure file, and finds its scenario.
func load(path string) (explore.File, explore.Scenario, error) {
	file, err := explore.ReadFile(path)
	if err != nil {
		return file, explore.Scenario{}, err
	}
	scenario, err := scenarioNamed(file.Scenario)
	return file, scenario, err
}

// replay runs the recorded choices of a failure file.
func replay(path string) error {
	file, scenario, err := load(path)
	if err != nil {
		return err
	}
	replayed, err := explore.Replay(file, scenario.Body)
	if err != nil {
		return err
	}
	sendRun(replayed.Outcome, replayed.Verdict == explore.Identical)
	return nil
}

// rerun runs the seed from which a failure file was shrunk.
func rerun(path string) error {
	file, scenario, err := load(path)
	if err != nil {
		return err
	}
	sendRun(scenario.Body(explore.Random.New(file.Seed), false), false)
	return nil
}

func sendRun(outcome explore.Outcome, identical bool) {
	run := demo.Run{Identical: identical, Steps: outcome.Steps, TraceHash: outcome.Hash}
	if outcome.Failure != nil {
		run.Failure = outcome.Failure.Key
	}
	send(demo.Message{Run: &run})
}
