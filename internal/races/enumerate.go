package races

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/internal/races/orders"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// The numbers of orders in the first cluster of a group, and in each later one.
const firstRound, laterRounds = 24, 150

// maxRoundTime is the real time after which a cluster begins no further order.
const maxRoundTime = time.Minute

// enumeration runs the orders of one group. It is the run.Harness of the clusters in which they run.
type enumeration struct {
	*suite
	test    run.Test
	search  *orders.Search
	rounds  int
	tried   int    // the number of suspects that have run in a new cluster
	problem string // why a cluster has ended early
}

func (s *suite) hasOrders(g journey.Group) bool { return s.spec.Settings.Orders > 0 && !g.Retries() }

// Enumerate implements search.Suite.
func (s *suite) Enumerate(t run.Test) search.Enumeration {
	g, _ := s.group(t.Name)
	if !s.hasOrders(g) {
		return nil
	}
	e := &enumeration{suite: s, test: t, search: &orders.Search{Requests: len(g.Steps), Limit: s.spec.Settings.Orders}}
	s.enumerations = append(s.enumerations, e)
	return e
}

// IsEnumerated implements search.Suite.
func (*suite) IsEnumerated(choices explore.Choices) bool { return orders.IsOrder(choices) }

func (e *enumeration) Start(ctx context.Context, _ run.Test, p overlay.Run, o run.Options) (run.Result, error) {
	return e.start(ctx, e.test, p, o, e.search, equivalence.ManyOrders)
}

// Continue implements search.Enumeration. It starts one cluster for many orders, and one for each new finding.
func (e *enumeration) Continue(ctx context.Context, until time.Time) (part search.Enumerated) {
	most := laterRounds
	if e.rounds == 0 {
		most = firstRound
	}
	e.rounds++
	began, limit := time.Now(), min(time.Until(until), maxRoundTime)
	e.search.Continues = func(runs int) bool { return runs == 0 || runs < most && time.Since(began) < limit }
	reused := e.test
	reused.Harness, reused.MaxSteps, reused.Timeout = e, 0, e.test.Timeout+limit
	r, err := reused.Run(ctx, run.Options{})
	if err != nil || r.Failure != nil || r.TimedOut || len(r.Skipped) > 0 {
		e.search.Interrupted()
		if err != nil {
			e.problem = err.Error()
		} else if r.Failure != nil {
			e.problem = r.Failure.Message
		}
	}
	for _, suspect := range e.search.Suspects[e.tried:] {
		found := e.test.Try(ctx, suspect.Choices)
		if found != nil {
			part.Found = append(part.Found, *found)
		}
		if found == nil || found.Outcome.Failure.Key != suspect.Key {
			e.search.Stop(orders.Irregular)
		}
	}
	e.tried, part.More = len(e.search.Suspects), e.search.HasMore()
	if r.Failure == nil && e.search.Bound() != orders.Memory {
		part.Assertions = r.Assertions
	}
	return part
}

// Orders implements search.Enumeration.
func (e *enumeration) Orders() search.Orders {
	bound := e.search.Bound()
	return search.Orders{
		Count: e.search.Distinct(), All: bound == "", Bound: string(bound),
		NeverMet: bound == orders.Sequential && e.oneAtATime, SharesData: e.search.SharesData,
	}
}

// describeOrders says which groups have run in all orders, and why the others have not.
func (s *suite) describeOrders() (text string) {
	const maxNames = 8
	names, counts := map[string][]string{}, map[string]int{}
	for _, e := range s.enumerations {
		reason := string(e.search.Bound())
		switch problem, _, _ := strings.Cut(strings.TrimSpace(e.problem), "\n"); {
		case e.search.Bound() == orders.Sequential:
			reason += "; start the service with more workers, or use --instances 2"
		case e.search.Bound() == orders.Aborted && problem != "":
			reason += fmt.Sprintf(" (%.200s)", problem)
		}
		names[reason] = append(names[reason], e.test.Name)
		counts[reason] += e.search.Distinct()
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
