package searchcmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/campaign"
	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/incidents"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// simFailures are the failures of one campaign, each cause once.
type simFailures struct {
	*SimCommand
	c        *console.Console
	base     uint64 // seed
	causes   findings.ByCause[simCause]
	recorder *shards.Recorder
}

// simCause is one cause of failure.
type simCause struct {
	campaign.Failure
	toShrink  []explore.Found // empty if its file is shrunk already
	choices   int             // the number in its file, if that was kept
	announced bool
}

// replayKept replays the failure files of --out. It returns an error for each that could not be replayed.
func (s *simFailures) replayKept(scenarios []explore.Scenario) []error {
	s.recorder.FindRemoved(func(name string) bool {
		_, _, isTest := search.TestOf(name)
		_, unknown := chosenScenarios([]string{name})
		return !isTest && unknown != nil && !incidents.IsID(name) &&
			!slices.ContainsFunc(scenarios, func(searched explore.Scenario) bool { return searched.Name == name })
	})
	files, unreadable := findings.Read(s.Out)
	for _, scenario := range scenarios {
		for _, kept := range files {
			if kept.File.Scenario != scenario.Name || s.c.Ctx.Err() != nil {
				continue
			}
			replayed, err := kept.Replay(s.c.Ctx, scenario.Body, maxSimilar)
			switch {
			case err == nil:
				s.addReplayed(replayed)
			case s.c.Ctx.Err() == nil:
				unreadable = append(unreadable, err)
			}
		}
	}
	for _, err := range unreadable {
		s.c.Problem(err)
	}
	return unreadable
}

// addReplayed notes a kept failure that still exists, with its smallest file. One that fails in another way is new.
func (s *simFailures) addReplayed(r findings.Replayed) {
	fmt.Fprintf(s.c.Err, "replayed %s: %s\n", r.Path, r.Summary())
	s.recorder.Replayed(r)
	if r.Verdict == explore.Gone {
		return
	}
	if r.Verdict != explore.OtherFailure {
		s.record(r.File.Scenario, r.Failure(""), 0)
	}
	cause, _ := s.causes.Add(r.File.Scenario, r.Outcome.Failure)
	switch {
	case cause.Known && (r.Verdict == explore.OtherFailure || len(r.File.Choices) >= cause.choices):
	case r.Verdict == explore.OtherFailure:
		cause.Times++
		cause.toShrink = append(cause.toShrink, r.Found())
	default:
		*cause = simCause{choices: len(r.File.Choices), Failure: campaign.Failure{
			Cause: *r.Outcome.Failure, Known: true, File: r.Path,
			Story: r.Failure(campaign.ReplayCommand(r.Path)).Story.Text(),
		}}
		if r.File.ShrunkFrom == 0 && cause.choices > 0 { // an earlier campaign was killed
			cause.toShrink = []explore.Found{r.Found()}
		}
	}
}

// record adds a failure to the record of the campaign.
func (s *simFailures) record(scenario string, f findings.Failure, runs int) {
	cause := f.Story.Outcome.Failure
	recorded := shards.Failure{
		Cause: shards.CauseOf(scenario, cause), Scenario: scenario, Runs: runs, Message: cause.Message,
	}
	if f.Path != "" {
		recorded.File, f.Story.Replay = filepath.Base(f.Path), ""
	}
	const columns = 120
	recorded.Summary, recorded.Report = f.Story.Summary(columns), f.Story.Text()
	s.recorder.Found(recorded)
}

// isKnown reports whether a kept file has a failure.
func (s *simFailures) isKnown(scenario string, f *explore.Failure) bool {
	cause := s.causes.Find(scenario, f)
	return cause != nil && cause.Known
}

// announce prints a new cause while the campaign is running, and reports whether it did. It writes the file at once, so
// that a campaign that is killed loses none. When it ends, the shrunk failure replaces the content.
func (s *simFailures) announce(scenario string, found explore.Found, after time.Duration) bool {
	cause, _ := s.causes.Add(scenario, found.Outcome.Failure)
	if cause.Known || cause.announced {
		return false
	}
	f := findings.AsFound(s.base, found)
	f.File = s.around.addTo(f.File)
	f.Story.Replay, f.Story.Strategy = s.seedCommand(scenario, found.Seed), s.Strategy
	if found.Diverged == nil && !found.Outcome.Failure.Blocked {
		if err := f.Write(s.Out, campaign.ReplayCommand); err != nil {
			s.c.Problem(err)
		}
	}
	s.record(scenario, f, 1)
	cause.announced, cause.Cause, cause.File, cause.Annotated = true, *found.Outcome.Failure, f.Path, s.GitHub
	fmt.Fprintf(s.c.Err, "--- new failure: %s, after %v\n%s", scenario, after.Round(time.Second), f.Story.Brief())
	if s.GitHub {
		cause.Case(scenario).Annotate(s.c.Err)
	}
	return true
}

// seedCommand returns the command that repeats the run of a seed.
func (s *SimCommand) seedCommand(scenario string, seed uint64) string {
	if s.around != nil {
		scenario = fmt.Sprintf("--incident %q", s.Incident)
	}
	return fmt.Sprintf("windtunnel sim %s --seed %d --seeds 1 --strategy %s", scenario, seed, s.Strategy)
}

// finish shrinks and prints the failures of a scenario, and returns them: known ones first.
func (s *simFailures) finish(body explore.Body, report explore.Report) []campaign.Failure {
	for _, found := range report.Found {
		cause, _ := s.causes.Add(report.Scenario, found.Outcome.Failure)
		cause.Times += found.Times
		if !cause.Known {
			cause.toShrink = append(cause.toShrink, found)
		}
	}
	var known, fresh []campaign.Failure
	for _, cause := range s.causes.Of(report.Scenario) {
		if len(cause.toShrink) > 0 && (!cause.Known || s.Shrink > 0 && s.c.Ctx.Err() == nil) {
			s.keep(body, report.Scenario, cause, report.Runs)
		}
		if !cause.Known {
			fresh = append(fresh, cause.Failure)
			continue
		}
		fmt.Fprintf(s.c.Err, "--- known failure: %s: %s, again in %s\nreplay: %s\n",
			report.Scenario, cause.Cause.Key, textfmt.Plural(cause.Times, "run"), campaign.ReplayCommand(cause.File))
		known = append(known, cause.Failure)
	}
	return append(known, fresh...)
}

// keep shrinks a failure, prints its report and writes its files: the failure, the report and the page.
func (s *simFailures) keep(body explore.Body, scenario string, cause *simCause, runs int) {
	first := cause.toShrink[0]
	cause.Cause = *first.Outcome.Failure
	if cause.Cause.Blocked {
		cause.Story = fmt.Sprintf("%s\nrun it again: %s\n", cause.Cause.Message, s.seedCommand(scenario, first.Seed))
		fmt.Fprintf(s.c.Err, "--- FAIL: %s\n%s", scenario, cause.Story)
		return
	}
	body = findings.OnlyVariant(body, first.Outcome.Failure)
	f, ok := findings.Shrink(s.c.Ctx, s.shrinking(), body, s.base, cause.toShrink...)
	if !ok {
		unstable := fmt.Errorf("%s failed (%s), but repeating the run gave a different trace: %w",
			scenario, cause.Cause.Key, s.explainDivergence(first.Diverged))
		s.c.Problem(unstable)
		cause.Story = unstable.Error()
		return
	}
	if s.Shrink > 0 && s.c.Ctx.Err() != nil && f.File.ShrunkFrom == 0 {
		f.Story.Remark = "not shrunk: interrupted; the next search with the same --out shrinks it"
	}
	f.Path, f.File = cause.File, evidence.Rate{Failed: cause.Times, Runs: runs}.AddTo(s.around.addTo(f.File))
	err := f.Write(s.Out, campaign.ReplayCommand)
	s.record(scenario, f, cause.Times)
	cause.Cause, cause.File, cause.Story = *f.Story.Outcome.Failure, f.Path, f.Story.Text()
	fmt.Fprintf(s.c.Err, "--- FAIL: %s\n%s", scenario, cause.Story)
	if err == nil {
		drawBeside(s.c, f)
		err = outfile.Write(findings.Beside(f.Path, ".txt"), []byte(cause.Story))
	}
	if err != nil {
		s.c.Problem(err)
	}
}

// shrinking returns the settings for a failure, which print the progress once a second.
func (s *simFailures) shrinking() explore.Shrinking {
	last := time.Now()
	return explore.Shrinking{For: s.Shrink, Progress: func(p explore.Progress) {
		if now := time.Now(); now.Sub(last) >= time.Second {
			last = now
			fmt.Fprintf(s.c.Err, "%s: shrinking, %d of %d choices left after %d runs\n",
				p.Scenario, p.Choices, p.Before, p.Runs)
		}
	}}
}
