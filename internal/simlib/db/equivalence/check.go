package equivalence

import (
	"cmp"
	"fmt"
	"slices"
)

// Finding is the kind of a Verdict.
type Finding int

// The findings. NoEffect and all later findings are not bugs of the service: they say why nothing could be checked.
const (
	Equivalent    Finding = iota
	NoSerialOrder         // No serial order has these tables and responses.
	ServerError           // A request has a server error that it has in no serial order.
	NoRecovery            // A request still fails after the faults have ended, although it works without faults.

	NoEffect      // The requests change no table.
	NeverWorks    // A request fails in every order.
	UnequalStarts // The service does not always start from the same state.
	Unstable      // Serial runs of one order differ in more than generated IDs, tokens and times.
	Restless      // Tables keep changing after the requests.
	Undecidable   // The comparison has reached its limit.
	SkippedRows   // The run differs from each order in a table in which SKIP LOCKED may have skipped a row.
)

// Verdict is the result of a Check.
type Verdict struct {
	Finding Finding
	// Request is the index of the request that a ServerError, NoRecovery or NeverWorks is about.
	Request int
	// Mismatches has, for NoSerialOrder, the orders that were tried, the closest first. For UnequalStarts and Unstable,
	// it has the single order that shows the problem.
	Mismatches []Mismatch
	Responses  []Response // Responses come from a serial run, for NoEffect and NeverWorks.
	// SerialResponses has the responses of each order that was tried, for NoSerialOrder.
	SerialResponses [][]Response
	Tables          []string // Tables is set for Restless and SkippedRows.
	// Uncompared is set if an Equivalent run has checked no write, because the requests change only columns with random
	// values. It lists these columns.
	Uncompared []string
	// Throttled says that an Equivalent run has checked nothing, because the service's rate limiter has let in at most
	// one request. That is no reason to end a search: in another run, a race may let two requests pass the limit.
	Throttled bool
	// MayBeTimeout says that an Equivalent run has a server error that the delays of the search may have caused.
	MayBeTimeout bool
	// Disclosed names the column of a secret that two responses contain. The caller sets it by Check.DisclosedTwice.
	Disclosed string
	// Granted names a credential that more requests get than in any serial order. The caller sets it by
	// Check.GrantedTwice.
	Granted string
	// ExtraSuccess is the result of Check.ExceedsSuccesses, which the caller sets.
	ExtraSuccess bool
}

// DiffersIn reports whether the run differs from each serial order in one of some tables.
func (v Verdict) DiffersIn(isWanted func(table string) bool) bool {
	return !slices.ContainsFunc(v.Mismatches, func(m Mismatch) bool {
		return !slices.ContainsFunc(m.Differences, func(d Difference) bool { return isWanted(d.Table) })
	})
}

// OnlyResponses reports whether some serial order has the tables of the run, and differs in its responses alone.
func (v Verdict) OnlyResponses() bool {
	return v.Finding == NoSerialOrder && !v.DiffersIn(func(table string) bool { return table != "" })
}

// Mismatch says how a run differs from one serial order.
type Mismatch struct {
	Order       []int // Order has the indexes of requests.
	Differences []Difference
}

// Culprit is the cause of a server error.
type Culprit int

// The culprits.
const (
	Service Culprit = iota
	Outside         // a rate limiter, or a fault that the test has injected
	Delay           // see Verdict.MayBeTimeout
)

// Check judges runs of one group of requests. It keeps its serial runs, so that judging further runs needs few new
// serial runs.
type Check struct {
	// Requests has a text for each request, such as its URL and body.
	Requests []string
	// Serial starts the service anew and sends some of the requests one by one. Its error ends the check.
	Serial func(order []int, kind Repetition) (Run, error)
	// VerifyRequests asks whether each request works in some order. That may take a serial run for every order.
	VerifyRequests bool
	MeantToFail    []int // MeantToFail has the requests that are exempt from VerifyRequests.
	// Blame finds the cause of a request's server error that occurs in no serial order. If Blame is nil, the cause is
	// the Service. An error of Blame ends the check.
	Blame func(run Run, request int) (Culprit, error)

	orders    map[string]*serialOrder
	tolerated map[string]Tolerance // by column
	err       error
}

// serialOrder is what is known about one serial order. The order is repeated in several ways to learn which of its
// values vary from run to run. A Plain repetition has other random numbers and another start time. In a Shifted
// repetition the database's ID sequences have jumped ahead, a Slow one has long round trips, and a Prompt one reads the
// data without waiting for background work.
type serialOrder struct {
	*Reference
	order      []int
	needsPlain bool // The Shifted repetition has left differences that only a Plain repetition can explain.
	plainRuns  int  // the number of Plain repetitions so far
	slowed     bool // The Slow repetitions were tried.
	prompted   bool // The Prompt repetitions were tried.
}

// Concurrent judges a run in which all requests were sent at about the same time. ended lists them in the order in
// which they have ended, which is the likeliest serial order.
func (c *Check) Concurrent(run Run, ended []int) (Verdict, error) {
	orders := Permutations(ended)
	v := c.explain(run, WithoutFailed(orders, func(i int) bool { return !run.Responses[i].comparable() }))
	if v.Finding == NoSerialOrder {
		v = c.withoutRefused(run, orders, v)
	}
	if v.Finding == Equivalent {
		v = c.requireEffect(run, ended)
	}
	for i, response := range run.Responses {
		if v.Finding != Equivalent {
			break
		}
		always := func(holds func(Outcome) bool) bool {
			return !slices.ContainsFunc(orders, func(order []int) bool { return !holds(c.outcome(order, i)) })
		}
		switch {
		case response.Outcome == Errored && always(func(o Outcome) bool { return o != Errored }):
			culprit := c.blame(run, i)
			v.MayBeTimeout = v.MayBeTimeout || culprit == Delay
			if culprit == Service {
				v = Verdict{Finding: ServerError, Request: i}
			}
		case response.Outcome != Responded && c.VerifyRequests && !slices.Contains(c.MeantToFail, i) &&
			always(func(o Outcome) bool { return o != Responded }):
			v = Verdict{Finding: NeverWorks, Request: i, Responses: c.serial(ended).run.Responses}
		}
	}
	admitted := slices.DeleteFunc(slices.Clone(run.Responses), Response.Throttled)
	v.Throttled = v.Finding == Equivalent && len(admitted) < 2
	return v, c.err
}

// Retried judges a run in which the requests were sent one by one under faults, and repeated while they failed. The run
// has the last response to each request. Only the tables are compared: a repetition may get another response, or be
// declined.
func (c *Check) Retried(run Run) (Verdict, error) {
	order, responses := make([]int, len(run.Responses)), run.Responses
	for i := range order {
		order[i] = i
	}
	run.Responses = make([]Response, len(order))
	// Usually, a number that grows in a slowed serial run is taken for a duration, and may differ. That tolerance is
	// turned off here: a slow network also makes a service retry, so the amount of a double charge would grow, too, and
	// be mistaken for a number of seconds.
	run.Busy = Period{} // the time from the first request to the last response
	serial := c.serial(order).run.Responses
	for i, response := range serial {
		// A request that works alone may be refused because of an earlier request, as a second withdrawal is.
		if response.hasUnknownEffect() || response.Outcome != Responded && c.outcome([]int{i}, i) != Responded {
			return Verdict{Finding: NeverWorks, Request: i, Responses: serial}, c.err
		}
	}
	if i := slices.IndexFunc(responses, Response.hasUnknownEffect); i >= 0 {
		return Verdict{Finding: NoRecovery, Request: i}, c.err
	}
	v := c.explain(run, [][]int{order})
	if v.Finding == Equivalent {
		v = c.requireEffect(run, order)
	}
	return v, c.err
}

// explain looks for an order that equals the run.
func (c *Check) explain(run Run, orders [][]int) Verdict {
	// A random value with a small range may be equal in two serial runs by chance, and so look constant. Repeat the
	// serial runs before reporting a difference.
	const confirmations = 4
	for _, plainRuns := range []int{0, confirmations / len(orders)} {
		for _, order := range orders {
			if c.matches(run, c.serial(order), plainRuns) {
				return Verdict{}
			}
		}
	}
	if slices.ContainsFunc(orders, func(order []int) bool { return c.matchesWithTime(run, c.serial(order)) }) {
		return Verdict{}
	}
	v := Verdict{Finding: NoSerialOrder}
	for _, order := range orders {
		s := c.serial(order)
		comparison := s.Compare(run)
		if v := c.inconclusive(run, s, comparison); v.Finding != Equivalent {
			return v
		}
		v.Mismatches = append(v.Mismatches, Mismatch{order, comparison.Differences})
		v.SerialResponses = append(v.SerialResponses, s.run.Responses)
	}
	v = c.withoutRandomRows(v)
	slices.SortStableFunc(v.Mismatches, func(a, b Mismatch) int {
		return cmp.Compare(len(a.Differences), len(b.Differences))
	})
	return v
}

// matches compares a run with an order, and repeats that order until they are equal or nothing more can be learned.
func (c *Check) matches(run Run, s *serialOrder, plainRuns int) bool {
	for c.err == nil && !c.isEqual(run, s) {
		switch {
		case !s.idCellsKnown: // The order has had no Shifted repetition yet.
			s.needsPlain = s.Learn(c.run(s.order, Shifted), Shifted)
		case s.needsPlain || s.plainRuns < plainRuns:
			s.needsPlain, s.plainRuns = false, s.plainRuns+1
			s.Learn(c.run(s.order, Plain), Plain)
		case s.markRandom(c.randomFields()):
		default:
			return false
		}
	}
	return true
}

// matchesWithTime is the last attempt to explain a run by an order: it tolerates differences in stored times and
// durations. It may need further kinds of repetitions.
func (c *Check) matchesWithTime(run Run, s *serialOrder) bool {
	return c.matchesWithLateTimes(run, s) || c.matchesWithSeconds(run, s)
}

// isEqual compares a run with an order. If they are equal, it notes the tolerances that this has needed.
func (c *Check) isEqual(run Run, s *serialOrder) bool {
	comparison := s.Compare(run)
	for place, t := range comparison.tolerated {
		c.tolerated = withTolerance(c.tolerated, place, t)
	}
	return comparison.Result == Equal
}

// inconclusive returns why a comparison does not show that the run differs from an order, or else Equivalent.
func (c *Check) inconclusive(run Run, s *serialOrder, comparison Comparison) Verdict {
	restless := slices.Concat(run.Restless, s.run.Restless)
	slices.Sort(restless)
	switch {
	case comparison.Result == TooComplex:
		return Verdict{Finding: Undecidable}
	case comparison.Result == DifferentStart:
		return Verdict{Finding: UnequalStarts, Mismatches: []Mismatch{{s.order, comparison.Differences}}}
	case comparison.dependsOnStart(c.Requests):
		return Verdict{Finding: UnequalStarts, Mismatches: []Mismatch{{s.order, comparison.renamedIDs}}}
	case len(restless) > 0:
		return Verdict{Finding: Restless, Tables: slices.Compact(restless)}
	case len(s.unstable) > 0:
		return Verdict{Finding: Unstable, Mismatches: []Mismatch{{s.order, s.unstable}}}
	}
	return Verdict{}
}

// requireEffect finds requests that never change anything, which would pass whatever the service does.
func (c *Check) requireEffect(run Run, order []int) Verdict {
	if run.hasEffect() || c.serial(order).run.hasEffect() {
		return Verdict{Uncompared: c.uncomparedWrites()}
	}
	return Verdict{Finding: NoEffect, Responses: c.serial(order).run.Responses}
}

func (c *Check) blame(run Run, request int) (culprit Culprit) {
	if c.Blame != nil && c.err == nil {
		culprit, c.err = c.Blame(run, request)
	}
	return culprit
}

func (c *Check) outcome(order []int, request int) Outcome {
	return c.serial(order).run.Responses[request].Outcome
}

func (c *Check) serial(order []int) *serialOrder {
	key := fmt.Sprint(order)
	if c.orders[key] == nil {
		if c.orders == nil {
			c.orders = map[string]*serialOrder{}
		}
		c.orders[key] = &serialOrder{Reference: NewReference(c.run(order, First)), order: order}
	}
	return c.orders[key]
}

// run calls Serial. After an error, it returns empty runs, and the verdict is not used.
func (c *Check) run(order []int, kind Repetition) (run Run) {
	if c.err == nil {
		run, c.err = c.Serial(order, kind)
	}
	if c.err != nil {
		return Run{Responses: make([]Response, len(c.Requests))}
	}
	return run
}
