package searchcmd

import (
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/garbage"
	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/search/assertions"
	"github.com/windtunnel/windtunnel/internal/search/campaign"
	"github.com/windtunnel/windtunnel/internal/search/shards"
	"github.com/windtunnel/windtunnel/internal/simlib/batch"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/scenarios"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// runAndReport replays the failure files that are already in --out, searches the scenarios within the limits of a
// campaign, and reports both. demands has the coverage that each scenario requires.
func (s *SimCommand) runAndReport(
	c *console.Console, search explore.Campaign, demands map[string]explore.Demands,
) error {
	selection := slices.Concat(slices.Sorted(slices.Values(s.Scenarios)), []string{"--strategy", search.Strategy.Name})
	recorder, err := shards.Begin(s.Out,
		shards.Search{Command: "sim", Selection: strings.Join(selection, " "), Base: search.Base}, s.Shard)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	coverage, invariants := campaign.OwnCoverage(s.Out), map[string][]string{}
	for _, name := range scenarios.InvariantNames() {
		invariants[name] = nil
	}
	recorder.OnSave(coverage.Save)
	recorder.Add(shards.Tally{Invariants: invariants})
	recorder.FindRemoved(func(name string) bool { return isRemovedScenario(name, search.Scenarios) })
	search.Base = recorder.NextBase(s.Shard.Base(search.Base))
	if !s.JSON {
		c.Printf("base seed %d, %d scenarios\n", search.Base, len(search.Scenarios))
	}
	result := s.explore(c, search, demands, recorder)
	for _, err := range result.Unreadable {
		c.Problem(err)
	}
	reportFailures(c, result)
	recorder.SetNovelty(result.Novelty)
	_, unwritten := recorder.Finish(result.Report(), c.Ctx.Err() == nil, nil)
	unwritten = errors.Join(s.report(c, result), s.reportMeasures(c, result.Novelty, coverage), unwritten)
	switch objection := result.Account().Objection(result.HasAccepted()); {
	case c.Ctx.Err() != nil:
		return exitcode.With(exitcode.Cancelled, unwritten)
	case result.Failed():
		return exitcode.With(exitcode.Failed, unwritten)
	case objection != "":
		return exitcode.With(exitcode.NotStarted,
			errors.Join(fmt.Errorf("the search has no verdict: %s", objection), unwritten))
	case unwritten != nil:
		return exitcode.With(exitcode.NotWritten, unwritten)
	}
	return nil
}

// explore runs the campaign, shows its progress, and reports each new failure at once.
func (s *SimCommand) explore(
	c *console.Console, search explore.Campaign, demands map[string]explore.Demands, recorder *shards.Recorder,
) campaign.Result {
	runtime.MemProfileRate = 0 // nothing reads the samples
	defer garbage.CollectLessOften(800)()
	kept, unreadable := s.readSavedFiles()
	worker, all := s.worker(c, search.TwinEvery), scenarios.All()
	var subjects []campaign.Subject
	for _, scenario := range search.Scenarios {
		subject := campaign.Subject{Name: scenario.Name, Do: worker(scenario).Do, Folder: s.Out}
		subject.Scenario, subject.Demands, subject.Rare = scenario.Name, demands[scenario.Name], s.rareBranches()
		if at := slices.IndexFunc(all, func(sc *scenarios.Scenario) bool { return sc.ID == scenario.Name }); at >= 0 {
			subject.Weight, subject.Invariants = all[at].Weight(), all[at].Invariants
		}
		isOther := func(k findings.Kept) bool { return k.File.Scenario != scenario.Name }
		subject.Kept = slices.DeleteFunc(slices.Clone(kept), isOther)
		subjects = append(subjects, subject)
	}
	watch := campaign.NewWatch(c.Out, c.IsTerminal(), time.Now())
	running := campaign.Begin(c.Ctx, campaign.Config{
		Base: search.Base, Parallel: search.Parallel, UntilQuiet: s.UntilQuiet, StopEarly: s.StopEarly, Race: s.Race,
		Shrink: s.Shrink, MinShrinkRuns: s.minShrinkRuns, Out: s.Out, Recorder: recorder, Tally: &assertions.Tally{},
		Replayer: "windtunnel replay", OnFailure: s.announcer(c, watch), Warn: c.Problem,
		OnReplay: func(r batch.Replayed) { fmt.Fprintf(c.Err, "replayed %s: %s\n", r.Path, r.Summary) },
		OnProgress: func(p campaign.Progress) {
			if !s.JSON {
				watch.Show(p, time.Now())
			}
		},
	}, subjects)
	running.Explore(campaign.Period{For: search.For, Seeds: search.Seeds})
	watch.End()
	result := running.Finish()
	result.Unreadable = append(unreadable, result.Unreadable...)
	return result
}

// worker returns a function that makes the worker of a scenario, in this process.
func (s *SimCommand) worker(c *console.Console, twinEvery int) func(explore.Scenario) batch.Worker {
	_, source, _, _ := runtime.Caller(0) // The lines of a failure are in the source that this program was built from.
	var printing sync.Mutex
	w := batch.Worker{TwinEvery: twinEvery, Pipeline: findings.Pipeline{
		Source: filepath.Join(gotool.ModuleOf(source), "scenarios"), Incident: s.incidentState.document(),
		Similar: maxSimilar, Progress: c.Err, SeedCommand: s.seedCommand,
	}}
	w.Each = func(ran explore.Ran) {
		printing.Lock()
		defer printing.Unlock()
		s.incidentState.count(ran.Outcome)
		if s.JSON {
			printRun(c, ran)
		}
	}
	return func(scenario explore.Scenario) batch.Worker {
		w.Scenario, w.DoctorCommand = scenario, func(seed uint64) string {
			return fmt.Sprintf("windtunnel doctor %s --seed %d --strategy %s", scenario.Name, seed, s.Strategy)
		}
		return w
	}
}

// seedCommand returns the command that repeats the run of a seed.
func (s *SimCommand) seedCommand(found explore.Found) string {
	scenario := found.File.Scenario
	if s.incidentState != nil {
		scenario = fmt.Sprintf("--incident %q", s.Incident)
	}
	if s.Race {
		scenario += " --race"
	}
	return fmt.Sprintf("windtunnel sim %s --seed %d --seeds 1 --strategy %s", scenario, found.Seed, s.Strategy)
}
