package search

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/equivalence"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/journey"
	"github.com/windtunnel/windtunnel/internal/outfile"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// describeGroup gives the finding of a group its title, and writes its curl commands beside its file. It does nothing
// for other tests.
func (s *Engine) describeGroup(f *explain.Finding) {
	if s.service == nil {
		return
	}
	g, _ := s.service.Group(f.Test)
	script, err := s.service.Journeys.Script(g)
	if err != nil {
		s.Warn(err)
		return
	}
	what := f.Kind.String()
	if rank := g.RankOf(f.Key); rank != journey.Unranked {
		what = rank.String()
	}
	if f.Statements != nil && f.Statements.Anomaly != "" {
		what += fmt.Sprintf(" (%s)", f.Statements.Anomaly)
	}
	f.Title, f.NotTried = g.Title()+": "+what, ""
	if f.File == "" || g.Retries() { // curl cannot inject a fault.
		return
	}
	path := findings.Beside(f.File, ".sh")
	if err := outfile.Write(path, []byte(script.Curl(g.Title()))); err != nil {
		s.Warn(err)
		return
	}
	f.Curl = shortPath(path)
}

// rankGroups orders the findings of groups by their ranks, and reports each cause once. It removes the files of the
// findings that it leaves out. The findings of other tests stay as they are.
func (s *Engine) rankGroups(all []explain.Finding) []explain.Finding {
	if s.service == nil {
		return all
	}
	kept, merged := mergeCauses(all, func(f explain.Finding) journey.Rank {
		g, _ := s.service.Group(f.Test)
		return g.RankOf(f.Key)
	})
	for _, f := range merged {
		for _, path := range []string{f.File, f.Page, f.Log, f.Curl} {
			if path == "" {
				continue
			}
			if err := os.Remove(path); err != nil {
				s.Warn(err)
			}
		}
	}
	return kept
}

// mergeCauses sorts findings by their ranks, and separates those that another one explains: they have its rank, its
// anomaly and all of its statements. An accepted finding explains no other, and one with an earlier file is kept.
func mergeCauses(all []explain.Finding, rankOf func(explain.Finding) journey.Rank) (kept, merged []explain.Finding) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b explain.Finding) int {
		return cmp.Or(cmp.Compare(rankOf(a), rankOf(b)),
			cmp.Compare(len(racingStatements(a)), len(racingStatements(b))))
	})
	for _, f := range all {
		own := racingStatements(f)
		cause := slices.IndexFunc(kept, func(other explain.Finding) bool {
			others := racingStatements(other)
			return len(others) > 0 && other.Accepted == "" && rankOf(other) == rankOf(f) &&
				!slices.ContainsFunc(others, func(statement string) bool { return !slices.Contains(own, statement) })
		})
		if cause < 0 || f.Known || f.Accepted != "" {
			kept = append(kept, f)
			continue
		}
		kept[cause].Also = slices.Concat(kept[cause].Also, []string{f.Test}, f.Also)
		merged = append(merged, f)
	}
	return kept, merged
}

// racingStatements identifies the statements of a finding's anomaly, each once. Without an anomaly, there are none.
func racingStatements(f explain.Finding) (all []string) {
	if f.Statements == nil || f.Statements.Anomaly == "" {
		return nil
	}
	for _, s := range f.Statements.Shown {
		all = append(all, fmt.Sprintln(f.Statements.Anomaly, s.Place, journey.Shape(s.Text)))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// sayExamined prints the progress of the first runs of groups, which take long: they wait for their serial runs.
func (s *Engine) sayExamined(c *candidate) {
	if s.service == nil {
		return
	}
	s.progress.Lock()
	defer s.progress.Unlock()
	s.progress.groups++
	elapsed := time.Since(s.began).Round(time.Second)
	if found := c.baseline.Found; found != nil {
		fmt.Fprintf(s.Err, "new failure after %v: %s\n", elapsed, found.Outcome.Failure.Key)
	} else if elapsed-s.progress.printed >= 5*time.Second {
		s.progress.printed = elapsed
		fmt.Fprintf(s.Err, "%v: the first runs of %s are done\n", elapsed,
			campaign.Plural(s.progress.groups, "group"))
	}
}

// groupProgress is the state of sayExamined, which runs concurrently.
type groupProgress struct {
	sync.Mutex
	groups  int
	printed time.Duration
}

// summarizeGroups prints the faults that retried steps have met, and the groups with runs that have neither passed
// nor failed.
func (s *Engine) summarizeGroups() {
	s.printf("%s", faultsOf(slices.DeleteFunc(slices.Clone(s.reports), func(r explore.Report) bool {
		g, _ := s.service.Group(s.tests[r.Scenario].Name)
		return !g.Retries()
	})))
	others := slices.Clone(s.result.Assertions)
	list := func(heading string, key func(journey.Group) string) {
		for _, g := range s.service.Groups {
			at := slices.IndexFunc(others, func(count assertions.Count) bool { return count.Name == key(g) })
			if at < 0 {
				continue
			}
			if b, examined := s.examined[s.Races.Package()+"."+g.Name()]; examined && b.Obstacle == run.NoObstacle {
				s.printf("%s  %s, in %s\n", heading, g.Title(), campaign.Plural(others[at].Held, "run"))
				heading = ""
			}
			others = slices.Delete(others, at, at+1)
		}
	}
	list("in these groups only responses differ from a serial order, which fails with --responses:\n",
		func(g journey.Group) string { return g.Key(journey.ResponsesDiffer) })
	list("in these groups some runs could check nothing:\n", journey.Group.UncheckedKey)
	others = slices.DeleteFunc(others, func(count assertions.Count) bool { // account has reported these.
		return strings.HasSuffix(count.Name, equivalence.ThrottledSuffix)
	})
	s.printf("%s", assertions.Describe(others, s.tally.Runs))
}
