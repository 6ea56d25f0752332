package races

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/search/assertions"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/search/races/orders"
	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/findings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Describe implements search.Suite. It gives a finding its title, and writes its page and its curl commands.
func (s *suite) Describe(f *explain.Finding) error {
	g, _ := s.group(f.Test)
	script, err := s.spec.Journeys.Script(g)
	if err != nil {
		return err
	}
	what := f.Kind.String()
	v := withoutSecrets(s.verdictOf(f.Key), f.Secrets)
	if !s.showsBodies {
		f.Posted, f.PostsNoData = v.WithoutBodies, true
	}
	describeLines(f, s.verdictOf(f.Key))
	f.AddNeeds(s.needs()...)
	f.Rank = s.priorityOf(v)
	if v.Rank != journey.Unranked {
		what = v.Rank.String()
	}
	if f.Statements != nil && f.Statements.Anomaly != "" {
		what += fmt.Sprintf(" (%s)", f.Statements.Anomaly)
	}
	f.Title, f.NotTried = g.Title()+": "+what, ""
	// Omit the goroutines' steps if they add nothing to the SQL statements. That is so if the run has no delays, or if
	// it is not shrunk, because its delays then go back to the service's start.
	if (f.Remark != "" || len(f.Delays) == 0) && f.Statements != nil {
		f.Steps, f.PassingSteps = nil, nil
	}
	if f.File == "" || g.Retries() { // curl cannot inject a fault.
		return nil
	}
	path := findings.Beside(f.File, ".sh") // the path of the failure file, with this extension
	text := script.Curl(g.Title(), v)
	if err := outfile.Write(path, []byte(text)); err != nil {
		return err
	}
	f.SetCurl(search.ShortPath(path), journey.VariablesOf(text))
	if v.Rank == journey.Unranked || f.Statements == nil { // The diagram of the cluster shows a crash better.
		return nil
	}
	return outfile.WriteWith(findings.Beside(f.File, ".html"), newPage(*f, script, v).Write)
}

// describeLines tells a finding what the lines of its message are about.
func describeLines(f *explain.Finding, v journey.Verdict) {
	f.RequestLines, f.Differences = len(v.Responses), nil
	for _, r := range v.Responses {
		switch r.Outcome {
		case equivalence.Declined, equivalence.Errored, equivalence.Unknown:
			f.RequestLines++
		default:
		}
	}
	for _, m := range v.Mismatches {
		order := ""
		if len(m.Order) > 1 {
			order = equivalence.ListOrder(m.Order)
		}
		for _, d := range m.Differences {
			f.Differences = append(f.Differences, explain.Difference{
				Line:    f.Secrets.Hide(d.Describe(v.How, equivalence.DescribeOrder(m.Order))),
				Subject: f.Secrets.Hide(d.Describe(v.How, "")), Order: order, IsResponse: d.Request > 0,
			})
		}
	}
}

// needs returns the secrets that a replay takes from the environment. It reads all others from the journey.
func (s *suite) needs() []run.Need {
	all := s.with.Needs(s.spec.Settings.Args)
	for _, j := range s.spec.Journeys {
		for _, v := range j.Secrets {
			if name, ok := strings.CutPrefix(v.Name, "secrets."); ok && os.Getenv(name) != "" {
				all = append(all, run.Need{Name: name, Origin: "the journey"})
			}
		}
	}
	return all
}

// priorityOf returns the value for explain.Finding.Rank; reports list lower values first. A verdict's rank is the kind
// of its finding, numbered by seriousness. The rank is doubled, so that odd values can lie between two ranks. Wrong
// data that is only in session and log tables comes after server errors.
func (s *suite) priorityOf(v journey.Verdict) int {
	if v.Rank == journey.WrongData && isSubset(tablesOf(v.Places), s.incidentalTables) {
		return 2*int(journey.NoRecovery) + 1 // after NoRecovery, the next rank after ServerError
	}
	if v.Rank == journey.Disclosure || v.Rank == journey.DoubleGrant || v.Rank == journey.ExtraSuccess {
		return 2*int(journey.WrongData) + 1
	}
	return 2 * int(v.Rank)
}

// Merge implements search.Suite. It orders the findings by their ranks, and keeps one finding for each cause.
func (s *suite) Merge(all []explain.Finding) (kept, merged []explain.Finding) {
	kept, merged = mergeCauses(all, func(f explain.Finding) signature {
		c := signatureOf(f, s.verdictOf(f.Key))
		if g, ok := s.group(f.Test); ok {
			c.group = g.Family()
		}
		return c
	})
	slices.SortStableFunc(kept, func(a, b explain.Finding) int { return cmp.Compare(a.Rank, b.Rank) })
	return kept, merged
}

// signature is what is compared to tell whether one finding explains another.
type signature struct {
	rank       journey.Rank
	group      string   // the group of requests; Merge uses the name that related groups share (journey.Group.Family)
	places     []string // tables and columns that differ from the closest serial order
	allPlaces  []string // tables and columns that differ from any serial order
	anomaly    dbwire.AnomalyKind
	statements []string // lines and shapes of the statements in the report
}

// generatedName matches the names that drivers and ORMs number, or draw at random.
var generatedName = regexp.MustCompile(
	`(?i)^((?:release |rollback to )?savepoint|release|rollback to|prepare|declare|close|fetch .*from) \S+`)

func signatureOf(f explain.Finding, v journey.Verdict) signature {
	c := signature{group: f.Test, rank: v.Rank, places: v.Places, allPlaces: v.AllPlaces}
	// Wrong data without a recognized anomaly is identified by its group, because any statement may be the cause.
	if f.Statements == nil || f.Statements.Anomaly == "" && c.rank == journey.WrongData {
		return c
	}
	c.anomaly = f.Statements.Anomaly
	isLocked := c.anomaly == dbwire.LockUpgrade || c.anomaly == dbwire.OpenCursor || c.anomaly == dbwire.NoBusyTimeout
	for _, s := range f.Statements.Shown {
		if isLocked && !strings.HasPrefix(s.Result, "ERROR") { // Any write may hold the lock.
			continue
		}
		shape := journey.Shape(generatedName.ReplaceAllString(s.Text, "$1"))
		c.statements = append(c.statements, fmt.Sprintln(s.Place, shape))
	}
	slices.Sort(c.statements)
	c.statements = slices.Compact(c.statements)
	return c
}

func (c signature) size() int { return len(c.places) + len(c.statements) }

// explains reports whether the other finding has the same cause as c.
func (c signature) explains(other signature) bool {
	switch {
	case c.anomaly != other.anomaly && c.group == other.group && len(c.places) > 0 && len(other.places) > 0:
		// Check-then-act is the general form of the other anomalies, and the order decides which one shows.
		return (c.anomaly == dbwire.CheckThenAct || other.anomaly == dbwire.CheckThenAct) &&
			(isSubset(c.places, other.places) || isSubset(other.places, c.places)) &&
			isSubset(tablesOf(other.places), tablesOf(c.places))
	case c.rank != other.rank || c.anomaly != other.anomaly:
		return false
	case c.rank == journey.ServerError && c.anomaly == dbwire.LostUpdate:
		// A lost update cannot explain a server error, and any two requests may lose an update of their session.
		return false
	case c.group == other.group && len(c.allPlaces) > len(c.places) && slices.Equal(c.allPlaces, other.allPlaces) &&
		isSubset(c.statements, other.statements):
		// A write skew differs from each serial order in another table or column, and its key names only one of them.
		return true
	case c.anomaly == "" && c.rank == journey.WrongData:
		return c.group == other.group && isSubset(c.places, other.places)
	case c.anomaly == "":
		return c.rank == journey.ServerError && c.statements != nil && slices.Equal(c.statements, other.statements)
	// The same statements overwrite one column or another, depending on which statement runs last.
	case c.group == other.group:
		return isSubset(c.statements, other.statements) && isSubset(tablesOf(c.places), tablesOf(other.places))
	}
	return isSubset(c.statements, other.statements) && isSubset(c.places, other.places)
}

// tablesOf returns the table of each place, which is written as "table" or "table.column".
func tablesOf(places []string) (tables []string) {
	for _, place := range places {
		tables = append(tables, strings.TrimSuffix(place, filepath.Ext(place)))
	}
	return tables
}

func appendNew(list, more []string, except ...string) []string {
	return slices.Concat(list, slices.DeleteFunc(slices.Clone(more), func(s string) bool {
		return slices.Contains(list, s) || slices.Contains(except, s)
	}))
}

func isSubset(part, all []string) bool {
	return !slices.ContainsFunc(part, func(s string) bool { return !slices.Contains(all, s) })
}

// mergeCauses sorts findings by rank, and returns in merged the findings that another finding explains. An accepted
// finding explains only findings of groups that are derived from its group, for example by using a second browser. A
// known finding is always kept.
func mergeCauses(all []explain.Finding, sign func(explain.Finding) signature) (kept, merged []explain.Finding) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b explain.Finding) int {
		x, y := sign(a), sign(b)
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(x.size(), y.size()),
			cmp.Compare(len(a.Test)-len(x.group), len(b.Test)-len(y.group))) // Derived groups have longer names.
	})
	for _, f := range all {
		at := slices.IndexFunc(kept, func(other explain.Finding) bool {
			if other.Accepted != "" {
				// A twin is a group with the same requests, sent from two browsers.
				return f.Test != other.Test && (strings.Replace(f.Key, f.Test, sign(f).group, 1) == other.Key ||
					journey.AreTwinKeys(f.Key, other.Key))
			}
			return sign(other).explains(sign(f))
		})
		if at < 0 || f.Known || f.Accepted != "" {
			kept = append(kept, f)
			continue
		}
		kept[at].Also = appendNew(kept[at].Also, append([]string{f.Test}, f.Also...), kept[at].Test)
		if own := sign(kept[at]); own.group == sign(f).group && own.anomaly != "" {
			kept[at].AlsoWrong = appendNew(kept[at].AlsoWrong, sign(f).places, own.places...)
		}
		merged = append(merged, f)
	}
	return kept, merged
}

// Summarize implements search.Suite. It lists the faults that retried steps have met, and the groups with runs that
// have neither passed nor failed.
func (s *suite) Summarize(reports []explore.Report, counts []assertions.Count) (string, []assertions.Count) {
	searched := map[string]bool{}
	text := search.FaultsOf(slices.DeleteFunc(slices.Clone(reports), func(r explore.Report) bool {
		_, name, _ := search.TestOf(r.Scenario)
		g, _ := s.group(name)
		searched[name] = true
		return !g.Retries()
	}))
	others := s.withDifferingOrders(counts)
	list := func(heading string, key func(journey.Group) string) (groups int) {
		for _, g := range s.groups {
			others = slices.DeleteFunc(others, func(count assertions.Count) bool {
				if count.Name == key(g) && searched[g.Name()] {
					text += fmt.Sprintf("%s  %s, in %s\n", heading, g.Title(), textfmt.Plural(count.Held, "run"))
					heading, groups = "", groups+1
				}
				return count.Name == key(g) || count.Name == g.ThrottledKey() // The engine reports throttled runs.
			})
		}
		return groups
	}
	differing := list("in these groups only responses differ from a serial order, which fails with --responses:\n",
		func(g journey.Group) string { return g.Key(journey.ResponsesDiffer) })
	if differing > 0 {
		s.caveat = "in " + textfmt.Plural(differing, "group") + ", responses differ from each serial order (see above)"
	}
	list("in these groups some runs could check nothing:\n", journey.Group.UncheckedKey)
	return text + s.describeOrders(searched), others
}

// withDifferingOrders returns the counts of the random runs, plus the number of systematically searched orders in which
// only the responses differ from a serial order.
func (s *suite) withDifferingOrders(counts []assertions.Count) []assertions.Count {
	counts = slices.Clone(counts)
	for _, g := range s.searches {
		key := g.group.Key(journey.ResponsesDiffer)
		if at := slices.IndexFunc(counts, func(c assertions.Count) bool { return c.Name == key }); at >= 0 {
			counts[at].Held += g.Differing()
		} else if g.Differing() > 0 {
			counts = append(counts, assertions.Count{Name: key, Held: g.Differing()})
		}
	}
	return counts
}

// describeOrders says which of the searched groups have run in all orders, and why the others have not.
func (s *suite) describeOrders(searched map[string]bool) (text string) {
	const maxNames = 8
	if s.hasUnseenWrites {
		return "not all orders were run, but only random schedules: windtunnel cannot see the statements, because " +
			"the service has its own copy of SQLite or does not use database/sql\n"
	}
	names, counts := map[string][]string{}, map[string]int{}
	for _, e := range s.searches {
		if !searched[e.test.Name] {
			continue
		}
		reason := string(e.whyIncomplete())
		switch problem, _, _ := strings.Cut(strings.TrimSpace(e.problem), "\n"); {
		case e.locksSession:
			reason = "the service locks the session; the same requests were also sent from two browsers"
		case e.WhyIncomplete() == orders.Sequential:
			reason += "; " + s.adviceOnWorkers()
		case e.WhyIncomplete() == orders.Aborted && problem != "":
			reason += fmt.Sprintf(" (%.200s)", problem)
		}
		names[reason] = append(names[reason], e.test.Name)
		counts[reason] += e.Distinct()
	}
	for _, e := range s.searches {
		if e.suspected {
			text += fmt.Sprintf("%s: a random run in a reused cluster has not passed; that is a failure only if one "+
				"in a new cluster fails, too\n", e.test.Name)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(names)) {
		groups := names[reason]
		text += textfmt.Plural(len(groups), "group")
		if reason == "" {
			text += fmt.Sprintf(": all %d distinct orders of the statements were run\n", counts[reason])
			continue
		}
		if len(groups) > maxNames {
			groups = append(groups[:maxNames], "and more; --json lists all")
		}
		text += fmt.Sprintf(": %s, not all, because %s\n  %s\n",
			textfmt.Plural(counts[reason], "order"), reason, strings.Join(groups, " "))
	}
	return text
}
