package races

import (
	"context"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/races/journey"
	"github.com/windtunnel/windtunnel/internal/search/races/orders"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A group gets up to firstRound orders in the first round, and laterRounds in each further round. It gets shortRound
// orders even if its share of the time is used up.
const firstRound, laterRounds, shortRound = 24, 150, 6

// hasOrders reports whether the orders of a group are enumerated. Otherwise the group has only random runs. That is the
// case if the service makes writes that cannot be observed, or if the group repeats one step under faults (Retries).
func (s *suite) hasOrders(g journey.Group) bool {
	return s.spec.Settings.Orders > 0 && !s.hasUnseenWrites && !g.Retries()
}

// IsEnumerated implements search.Suite.
func (*suite) IsEnumerated(choices explore.Choices) bool { return orders.IsOrder(choices) }

// enumerator runs the orders of groups in rounds, so that every group runs its likeliest orders before any group runs
// all of its orders.
type enumerator struct {
	*suite
	search.Enumeration
	maxRuns      int           // the most orders that a group gets in this round
	timePerGroup time.Duration // each group's time in this round; the round may take half of the remaining time
}

// Enumerate implements search.Suite.
func (s *suite) Enumerate(ctx context.Context, tests []run.Test, config search.Enumeration) {
	s.searches = nil
	for _, t := range tests {
		if g, _ := s.group(t.Name); s.hasOrders(g) {
			t = s.observed[g.Steps[0]].baseline.Configure(t)
			next := newGroupSearch(g, t, s.spec.Settings)
			next.FillsCache = slices.ContainsFunc(g.Steps, func(id string) bool { return s.observed[id].fillsCache })
			s.searches = append(s.searches, next)
		}
	}
	e := &enumerator{suite: s, Enumeration: config, maxRuns: firstRound}
	if len(s.searches) < len(tests) { // Leave time for the groups that have only random runs.
		e.Until = e.Until.Add(-time.Until(e.Until) / 4)
	}
	for e.runBatches(ctx, (*groupSearch).HasMore, e.runOrders) {
		e.maxRuns = laterRounds
	}
	e.noteSessionLocks()
	// Screening makes the random runs of each group whose orders have all been run.
	e.runBatches(ctx, e.needsScreening, e.screen)
}

// noteSessionLocks finds the groups whose requests overlap only if they come from two browsers. A group's twin is
// another group that sends the same requests from two browsers. If only the twin's requests overlap, the service locks
// the session but has enough workers, so the random runs of the group count.
func (e *enumerator) noteSessionLocks() {
	for _, g := range e.searches {
		hasMet := func(twin *groupSearch) bool { return twin.group.IsTwinOf(g.group) && twin.Distinct() > 0 }
		// Sequential says that only one request at a time reaches the databases.
		g.locksSession = g.WhyIncomplete() == orders.Sequential && slices.ContainsFunc(e.searches, hasMet)
		if g.locksSession {
			e.Report(search.Enumerated{Test: g.test, Orders: e.ordersOf(g)})
		}
	}
}

// runBatches passes batches of the wanted groups to runCluster, which starts one cluster and returns the groups that
// still need a cluster. runBatches reports whether there was a wanted group and time is still left.
func (e *enumerator) runBatches(
	ctx context.Context, isWanted func(*groupSearch) bool, runCluster func(context.Context, batch) batch,
) bool {
	hasTime := func() bool { return ctx.Err() == nil && time.Now().Before(e.Until) }
	round := batches(e.searches, isWanted)
	e.timePerGroup = time.Until(e.Until) * time.Duration(e.Parallel) / time.Duration(2*len(slices.Concat(round...))+1)
	e.InParallel(len(round), func(i int) {
		for b := round[i]; len(b) > 0 && hasTime(); {
			b = runCluster(ctx, b)
		}
	})
	return len(round) > 0 && hasTime()
}

// runOrders starts one cluster, and runs the orders of the first groups of a batch in it. It returns the groups that
// still need a cluster.
func (e *enumerator) runOrders(ctx context.Context, b batch) (rest batch) {
	c := e.newCluster(b, journey.ManyGroups) // one cluster runs the orders of several groups in turn
	if b[0].isolation == alone {             // the group has a cluster of its own
		c.ordering = journey.ManyOrders
	}
	// The tap is a hook in the cluster. Its sequencer decides which group and which order run next.
	c.tap = e.newSequencer(c.mayBeginGroup, c.sequence()...)
	r, err := c.run(ctx, run.Options{})
	if err != nil {
		b[c.current].Interrupted()
		b[c.current].problem, r.Assertions = err.Error(), nil
	}
	if c.current == 0 && len(r.Skipped) > 0 { // The first group's preparation has failed in a new cluster.
		b[0].isolation = alone
	}
	for i, g := range b[:c.current+1] {
		part := search.Enumerated{Test: g.test}
		if e.hasValidResults(g) {
			part.Found = g.confirm(func(c explore.Choices) (*explore.Found, bool) { return g.test.Confirm(ctx, c) })
		}
		if !e.hasValidResults(g) {
			g.isolate(i)
			rest = append(rest, g)
		} else if g.WhyIncomplete() != orders.Memory { // Memory: the service keeps state outside its databases
			part.Seen = run.Baseline{
				Took: e.observed[g.group.Steps[0]].baseline.Took, Assertions: r.Assertions, Notes: r.Notes,
				Warnings: gotest.WarningsOf(r.Guests), Remedy: g.test.Remedy(r),
			}
			r.Assertions = nil // The assertions of a cluster are reported only once.
		}
		part.Orders = e.ordersOf(g)
		e.Report(part)
	}
	return append(rest, b[c.current+1:]...)
}

// ordersOf summarizes the orders that a group has run, for the report.
func (e *enumerator) ordersOf(g *groupSearch) search.Orders {
	return search.Orders{
		Count: g.Distinct(), All: g.whyIncomplete() == "", Bound: string(g.whyIncomplete()), Suspected: g.suspected,
		// NeverMet says that the requests never overlapped, because the service handles one request at a time.
		NeverMet: g.WhyIncomplete() == orders.Sequential && e.serializedStep != "" && !g.locksSession,
		RunsLeft: g.runsLeft(e.Seeds),
	}
}

// hasValidResults reports whether the results of a group are valid. A database column that looks random in a reused
// cluster may only be a counter, so it must also be random in new clusters. If the group had clusters of its own,
// it notes which columns were random there.
func (e *enumerator) hasValidResults(g *groupSearch) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if g.isolation == alone {
		e.varyingColumns = appendNew(e.varyingColumns, g.Random)
	}
	return g.isTrusted(e.varyingColumns)
}

// confirm checks each failure of a group by a control run in a new cluster, and returns the new findings. try is
// run.Test.Confirm. A failure with an orders.Suspect is rerun in the suspect's order. Any other failure happened in a
// serial order, and is rerun serially.
func (g *groupSearch) confirm(try func(explore.Choices) (*explore.Found, bool)) (all []explore.Found) {
	suspects := slices.Concat(g.Suspects, g.earlierSuspects)
	for _, key := range g.runs.failingKeys() {
		at := slices.IndexFunc(suspects, func(s orders.Suspect) bool { return s.Key == key })
		if _, known := g.confirmed[key]; known {
			g.runs.account.Failed += g.runs.take(key)
			continue
		}
		choices := orders.SerialChoices()
		if at >= 0 {
			choices = suspects[at].Choices
		}
		found, passed := try(choices)
		inNewCluster := func(account.Control) account.Outcome {
			switch {
			case found != nil: // The search counts this control run itself.
				all, g.confirmed[found.Outcome.Failure.Key] = append(all, *found), *found
				g.runs.account.Failed += g.runs.take(key)
				return account.StillFails // the control run has the failure, too
			case passed:
				g.runs.account = g.runs.account.Plus(account.Account{Started: 1, Passed: 1})
				return account.Gone
			}
			g.runs.account = g.runs.account.Plus(account.OfSetAside(account.Inconclusive, 1))
			return account.Unclear
		}
		if reason := account.Decide(account.Facts{ReusedCluster: true}, inNewCluster); reason != "" {
			g.runs.account.SetAside(reason, g.runs.take(key))
		}
		if 0 <= at && at < len(g.Suspects) && (found == nil || found.Outcome.Failure.Key != key) {
			g.Stop(orders.NotRepeatable) // the same order has given other statements or results
		}
	}
	return all
}
