package search

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/races/journey"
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
	if rank, _ := g.ParseKey(f.Key); rank != journey.Unranked {
		what = rank.String()
	}
	if f.Statements != nil && f.Statements.Anomaly != "" {
		what += fmt.Sprintf(" (%s)", f.Statements.Anomaly)
	}
	f.Title, f.NotTried = g.Title()+": "+what, ""
	if f.Remark != "" && f.Statements != nil { // The delays of a run that is not shrunk begin with the service's start.
		f.Steps, f.PassingSteps = nil, nil
	}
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
	kept, merged := mergeCauses(all, func(f explain.Finding) signature {
		g, _ := s.service.Group(f.Test)
		return signatureOf(f, g)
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

// signature is what is compared to tell whether one finding explains another.
type signature struct {
	rank       journey.Rank
	group      string
	places     []string // These tables and columns have wrong data.
	anomaly    dbwire.AnomalyKind
	statements []string // These are the lines and shapes of those that its report shows.
}

func signatureOf(f explain.Finding, g journey.Group) signature {
	c := signature{group: g.Name()}
	c.rank, c.places = g.ParseKey(f.Key)
	// Wrong data without an anomaly has its group in place of statements, because any of them may be the cause.
	if f.Statements == nil || f.Statements.Anomaly == "" && c.rank == journey.WrongData {
		return c
	}
	c.anomaly = f.Statements.Anomaly
	for _, s := range f.Statements.Shown {
		c.statements = append(c.statements, fmt.Sprintln(s.Place, journey.Shape(s.Text)))
	}
	slices.Sort(c.statements)
	c.statements = slices.Compact(c.statements)
	return c
}

func (c signature) size() int { return len(c.places) + len(c.statements) }

// explains reports whether another finding has the cause of this one.
func (c signature) explains(other signature) bool {
	switch {
	case c.rank != other.rank || c.anomaly != other.anomaly:
		return false
	case c.anomaly == "" && c.rank == journey.WrongData:
		return c.group == other.group && isSubset(c.places, other.places)
	case c.anomaly == "":
		return c.rank == journey.ServerError && c.statements != nil && slices.Equal(c.statements, other.statements)
	case c.group == other.group: // The same statements undo one column or another, depending on which comes last.
		return isSubset(c.statements, other.statements) && isSubset(tablesOf(c.places), tablesOf(other.places))
	}
	return isSubset(c.statements, other.statements) && isSubset(c.places, other.places)
}

func tablesOf(places []string) (tables []string) {
	for _, place := range places {
		tables = append(tables, strings.TrimSuffix(place, filepath.Ext(place)))
	}
	return tables
}

func isSubset(part, all []string) bool {
	return !slices.ContainsFunc(part, func(s string) bool { return !slices.Contains(all, s) })
}

// mergeCauses sorts findings by their ranks, and separates those that another one explains. An accepted finding
// explains no other, and one with an earlier file is kept.
func mergeCauses(all []explain.Finding, sign func(explain.Finding) signature) (kept, merged []explain.Finding) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b explain.Finding) int {
		x, y := sign(a), sign(b)
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.size(), y.size()))
	})
	for _, f := range all {
		at := slices.IndexFunc(kept, func(other explain.Finding) bool {
			return other.Accepted == "" && sign(other).explains(sign(f))
		})
		if at < 0 || f.Known || f.Accepted != "" {
			kept = append(kept, f)
			continue
		}
		for _, test := range append([]string{f.Test}, f.Also...) {
			if test != kept[at].Test && !slices.Contains(kept[at].Also, test) {
				kept[at].Also = append(slices.Clip(kept[at].Also), test)
			}
		}
		if own := sign(kept[at]); own.group == sign(f).group && own.anomaly != "" {
			for _, place := range sign(f).places {
				if !slices.Contains(own.places, place) && !slices.Contains(kept[at].AlsoWrong, place) {
					kept[at].AlsoWrong = append(slices.Clip(kept[at].AlsoWrong), place)
				}
			}
		}
		merged = append(merged, f)
	}
	return kept, merged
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
			textfmt.Plural(s.progress.groups, "group"))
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
				s.printf("%s  %s, in %s\n", heading, g.Title(), textfmt.Plural(others[at].Held, "run"))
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
