package searchcmd

import (
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
)

// replayed is the result of replaying the kept failure files of one scenario.
type replayed struct {
	known  []*replayedFailure // one per cause, with its smallest file
	others []explore.Found    // files that now fail in a different way
}

// replayedFailure is a failure that still exists.
type replayedFailure struct {
	campaign.Failure
	choices  int            // number of them in its file
	unshrunk *explore.Found // set if the file was never shrunk: an earlier campaign was killed
}

// find returns the known failure with the cause of f, or nil.
func (r replayed) find(f *explore.Failure) *replayedFailure {
	for _, known := range r.known {
		if known.Cause.Same(f) {
			return known
		}
	}
	return nil
}

// replayKept replays the failure files of --out, and returns their results by scenario and an error for each file that
// could not be replayed.
func (s *SimCommand) replayKept(c *console.Console, all []explore.Scenario) (map[string]replayed, []error) {
	files, unreadable := campaign.ReadCorpus(s.Out)
	kept := map[string]replayed{}
	for _, scenario := range all {
		r := kept[scenario.Name]
		for _, k := range files {
			if k.File.Scenario == scenario.Name && c.Ctx.Err() == nil {
				if err := r.replay(c, scenario.Body, k); err != nil {
					unreadable = append(unreadable, err)
				}
			}
		}
		kept[scenario.Name] = r
	}
	for _, err := range unreadable {
		c.Problem(err)
	}
	return kept, unreadable
}

// replay returns an error if the file cannot be replayed.
func (r *replayed) replay(c *console.Console, body explore.Body, k campaign.Kept) error {
	answer, err := explore.ReplayNearby(c.Ctx, k.File, body, maxSimilar)
	if err != nil {
		return fmt.Errorf("%s: %w", k.Path, err)
	}
	if answer.Verdict == explore.Gone && c.Ctx.Err() != nil {
		return nil //nolint:nilerr // interrupted before similar schedules were tried
	}
	fmt.Fprintf(c.Err, "replayed %s: %s\n", k.Path, answer.Verdict)
	if answer.Verdict == explore.Gone {
		return nil
	}
	found := explore.Found{
		Index: -1, Times: 1, Seed: k.File.Seed, Outcome: answer.Outcome, Asked: answer.Asked,
		File: explore.NewFile(k.File.Scenario, k.File.Strategy, k.File.Seed, answer.Outcome, answer.Choices),
	}
	if answer.Verdict == explore.OtherFailure {
		r.others = append(r.others, found)
		return nil
	}
	failure := replayedFailure{
		Failure: campaign.Failure{
			Cause: *answer.Outcome.Failure, Known: true, File: k.Path,
			Story: story.OfReplay(k.File, answer, "windtunnel replay "+k.Path).Text(),
		},
		choices: len(k.File.Choices),
	}
	if k.File.ShrunkFrom == 0 && failure.choices > 0 {
		failure.unshrunk = &found
	}
	switch known := r.find(&failure.Cause); {
	case known == nil:
		r.known = append(r.known, &failure)
	case failure.choices < known.choices:
		*known = failure
	}
	return nil
}

// failures returns each cause of a scenario once, known ones first, and writes files for the new ones. early has those
// that were reported while the campaign was running.
func (s *SimCommand) failures(
	c *console.Console, body explore.Body, report explore.Report, kept replayed, early *earlyFailures,
) []campaign.Failure {
	var fresh []campaign.Failure
	for _, same := range campaign.Causes(append(kept.others, report.Found...)) {
		times := 0
		for _, found := range same {
			times += found.Times
		}
		if known := kept.find(same[0].Outcome.Failure); known != nil {
			known.Times += times
			continue
		}
		reported := early.find(report.Scenario, same[0].Outcome.Failure)
		failure := s.keep(c, body, report, same, reported.File)
		failure.Times, failure.Annotated = times, reported.Annotated
		fresh = append(fresh, failure)
	}
	var all []campaign.Failure
	for _, known := range kept.known {
		if known.unshrunk != nil && s.Shrink > 0 && c.Ctx.Err() == nil {
			times := known.Times
			known.Failure = s.keep(c, body, report, []explore.Found{*known.unshrunk}, known.File)
			known.Times, known.Known = times, true
		}
		fmt.Fprintf(c.Err, "--- known failure: %s: %s, again in %s\nreplay: windtunnel replay %s\n",
			report.Scenario, known.Cause.Key, campaign.Plural(known.Times, "run"), known.File)
		all = append(all, known.Failure)
	}
	return append(all, fresh...)
}

// maxShrunk is how many failures of one cause are shrunk to find the smallest.
const maxShrunk = 3

// keep shrinks a failure, prints its report and writes its files: the failure, the report and the page. The failure
// replaces that at path, which is empty for a new file.
func (s *SimCommand) keep(
	c *console.Console, body explore.Body, report explore.Report, same []explore.Found, path string,
) campaign.Failure {
	failure := campaign.Failure{Cause: *same[0].Outcome.Failure}
	if failure.Cause.Blocked {
		failure.Story = fmt.Sprintf("%s\nrun it again: %s\n",
			failure.Cause.Message, s.seedCommand(report.Scenario, same[0].Seed))
		fmt.Fprintf(c.Err, "--- FAIL: %s\n%s", report.Scenario, failure.Story)
		return failure
	}
	file, shrunk, ok := s.smallest(c, body, report, same)
	if !ok {
		unstable := fmt.Errorf("%s failed (%s), but repeating the run gave a different trace: %w",
			report.Scenario, failure.Cause.Key, s.explainDivergence(same[0].Diverged))
		c.Problem(unstable)
		failure.File, failure.Story = path, unstable.Error()
		return failure
	}
	failure.Cause = *shrunk.Outcome.Failure
	path, err := s.writeFailure(file, path)
	if err == nil {
		failure.File, shrunk.Replay = path, "windtunnel replay "+path
	}
	failure.Story = shrunk.Text()
	fmt.Fprintf(c.Err, "--- FAIL: %s\n%s", report.Scenario, failure.Story)
	if err == nil {
		drawBeside(c, path, shrunk, file)
		err = outfile.Write(strings.TrimSuffix(path, ".json")+".txt", []byte(failure.Story))
	}
	if err != nil {
		c.Problem(err)
	}
	return failure
}

// writeFailure replaces the failure file at path, or writes a new one if path is empty.
func (s *SimCommand) writeFailure(file explore.File, path string) (string, error) {
	if path == "" {
		return file.Write(s.Out)
	}
	text, err := file.Encode()
	if err == nil {
		err = outfile.Write(path, text)
	}
	if err != nil {
		return "", fmt.Errorf("failure file: %w", err)
	}
	return path, nil
}

// smallest shrinks failures of one cause and returns the one with the fewest choices. ok is false if none of them
// could be reproduced.
func (s *SimCommand) smallest(
	c *console.Console, body explore.Body, report explore.Report, same []explore.Found,
) (file explore.File, shrunk story.Story, ok bool) {
	tried := 0
	for _, found := range same {
		if found.Diverged != nil || tried == maxShrunk {
			continue
		}
		tried++
		f, t := found.File, story.Of(report.Base, found, "")
		switch {
		case s.Shrink == 0:
		case c.Ctx.Err() != nil:
			t.Remark = "not shrunk: interrupted; the next search with the same --out shrinks it"
		default:
			f, t = s.reduce(c, body, report.Base, found)
		}
		if !ok || len(f.Choices) < len(file.Choices) {
			file, shrunk, ok = f, t, true
		}
	}
	return file, shrunk, ok
}

// reduce shrinks a failure and prints its progress once a second.
func (s *SimCommand) reduce(
	c *console.Console, body explore.Body, base uint64, found explore.Found,
) (explore.File, story.Story) {
	last := time.Now()
	shrinking := explore.Shrinking{For: s.Shrink, Progress: func(p explore.Progress) {
		if now := time.Now(); now.Sub(last) >= time.Second {
			last = now
			fmt.Fprintf(c.Err, "%s: shrinking, %d of %d choices left after %d runs\n",
				p.Scenario, p.Choices, p.Before, p.Runs)
		}
	}}
	return story.Reduce(c.Ctx, shrinking, body, base, found)
}
