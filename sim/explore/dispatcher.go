package explore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/garbage"
)

// dispatcher hands out runs in rounds, one per scenario and round, so that all scenarios get the same number of
// runs. Within a scenario, runs start in the order of their seeds, so all seeds before a given run have run
// too.
type dispatcher struct {
	campaign Campaign
	ctx      context.Context
	until    time.Time // zero: no limit

	mu       sync.Mutex
	turn     int // the scenario whose turn it is
	tallies  []*tally
	steps    uint64     // of all runs so far
	ballast  []byte     // makes garbage collections rarer, once the campaign is long enough to pay for its pages
	eachLock sync.Mutex // held around Campaign.Each
}

// tally holds what is known about one scenario during the campaign.
type tally struct {
	started, runs int
	closed        bool // the scenario has failed, and gets no more runs
	steps         uint64
	virtual       time.Duration
	reached       map[string]uint64 // how often each coverage state was reached
	faults        map[string]Fault
	eventually    map[string]Eventual // the conditions that must eventually become true, by name
	highest       map[string]Highest  // the largest value of each measured quantity, by name
	rare          map[string]Branch   // the rare branches, by name
	siteFaults    map[string]Branch   // the faults that are injected at single lines of code, by name
	unjudged      map[string]Unjudged // the histories whose check ran out of time, by name
	failures      []failing
	diverged      *Divergence // the first seed that had two different traces, or nil

	passed, failed, unrepeated, undecided, panicked int      // numbers of runs; see add
	vacuous, undone, unreached, panics, unordered   []string // names from the runs' outcomes; see add
}

// failing is the earliest run (Ran) that failed with a key, and the number of runs that failed with that key.
type failing struct {
	Ran
	variant string // what Campaign.Variant returns for the failure; different variants count as different keys
	times   int
}

func newDispatcher(ctx context.Context, c Campaign) *dispatcher {
	d := &dispatcher{campaign: c, ctx: ctx}
	if c.For > 0 {
		d.until = time.Now().Add(c.For)
	}
	for range c.Scenarios {
		d.tallies = append(d.tallies, &tally{
			reached: map[string]uint64{}, faults: map[string]Fault{}, eventually: map[string]Eventual{},
			unjudged: map[string]Unjudged{}, highest: map[string]Highest{},
			rare: map[string]Branch{}, siteFaults: map[string]Branch{},
		})
	}
	return d
}

func (d *dispatcher) run() {
	var workers sync.WaitGroup
	for range d.campaign.Parallel {
		workers.Go(d.work)
	}
	workers.Wait()
}

func (d *dispatcher) work() {
	for {
		scenario, ran, ok := d.next()
		if !ok {
			return
		}
		d.runOne(scenario, ran)
	}
}

// next returns the next run and skips scenarios that have had all their runs.
func (d *dispatcher) next() (scenario int, ran Ran, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ctx.Err() != nil {
		return 0, Ran{}, false
	}
	late := !d.until.IsZero() && time.Now().After(d.until)
	if d.campaign.Choose != nil {
		scenario = d.chosen(late)
	} else {
		scenario = d.nextInTurn(late)
	}
	if scenario < 0 {
		return 0, Ran{}, false
	}
	return scenario, d.newRun(scenario), true
}

// nextInTurn returns the next scenario that wants a run, or -1 if there is none.
func (d *dispatcher) nextInTurn(late bool) int {
	for range d.tallies {
		scenario := d.turn
		d.turn = (d.turn + 1) % len(d.tallies)
		if d.wantsRun(d.tallies[scenario], late) {
			return scenario
		}
	}
	return -1
}

// chosen returns the scenario that Campaign.Choose picks for the next run, or -1 if there is none.
func (d *dispatcher) chosen(late bool) int {
	var open []int
	for scenario, t := range d.tallies {
		if d.wantsRun(t, late) {
			open = append(open, scenario)
		}
	}
	if len(open) == 0 {
		return -1
	}
	return d.campaign.Choose(open)
}

// newRun creates the next run of a scenario.
func (d *dispatcher) newRun(scenario int) Ran {
	t := d.tallies[scenario]
	index := d.campaign.First + t.started
	t.started++
	return Ran{Scenario: d.campaign.Scenarios[scenario].Name, Index: index, Seed: SeedAt(d.campaign.Base, index)}
}

// wantsRun reports whether a scenario gets another run. late says that the time of the campaign is over.
func (d *dispatcher) wantsRun(t *tally, late bool) bool {
	c := d.campaign
	switch {
	case t.closed:
		return false
	case t.started < c.AtLeast:
		return true
	case late:
		return false
	}
	return c.Seeds == 0 || t.started < c.Seeds
}

func (d *dispatcher) runOne(scenario int, ran Ran) {
	c, s := d.campaign, d.campaign.Scenarios[scenario]
	ran.Outcome = s.Body(c.Strategy.New(ran.Seed), false)
	var diverged *Divergence
	if c.repeats(ran) {
		ran.Outcome, diverged = repeat(s.Body, c.Strategy, ran)
	}
	if c.Each != nil {
		d.eachLock.Lock()
		c.Each(ran)
		d.eachLock.Unlock()
	}
	if d.record(scenario, ran, diverged) && c.NewFailure != nil {
		found := rerunFound(s, c.Strategy, ran)
		found.Times = 1
		d.eachLock.Lock()
		defer d.eachLock.Unlock()
		c.NewFailure(s.Name, found)
	}
}

// longCampaign is a number of steps that takes some tens of milliseconds.
const longCampaign = 20_000

// record adds a run to the tally of its scenario. It reports whether the run is the first one that failed with its key.
func (d *dispatcher) record(scenario int, ran Ran, diverged *Divergence) (newFailure bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.steps < longCampaign && d.steps+ran.Outcome.Steps >= longCampaign {
		d.ballast = garbage.Ballast()
	}
	d.steps += ran.Outcome.Steps
	return d.tallies[scenario].add(ran, diverged, &d.campaign)
}

// add reports whether the run is the first one that failed with its key.
func (t *tally) add(ran Ran, diverged *Divergence, c *Campaign) (newFailure bool) {
	o := ran.Outcome
	// Vacuous lists the checks that had nothing to judge, Undone the workloads that did not return, and Unreached the
	// scheduled actions that were never due.
	t.vacuous = inAllRuns(t.vacuous, t.runs, o.Vacuous, 1)
	t.undone = inAllRuns(t.undone, t.runs, o.Undone, 1)
	t.unreached = inAllRuns(t.unreached, t.runs, o.Unreached, 1)
	t.unordered = inAnyRun(t.unordered, o.Unordered)
	t.panics, t.panicked = inAnyRun(t.panics, o.Panics), t.panicked+min(len(o.Panics), 1)
	t.runs++
	switch {
	case o.Failure != nil:
		t.failed++
	case diverged != nil:
		t.unrepeated++
	case len(o.Unknown) > 0:
		t.undecided++
	default:
		t.passed++
	}
	t.steps += o.Steps
	t.virtual += o.Virtual
	for _, c := range o.Reached {
		t.reached[c.Name] += c.Times
	}
	for _, f := range o.Faults {
		t.faults[f.Kind] = t.faults[f.Kind].add(f)
	}
	for _, e := range o.Eventually {
		t.eventually[e.Name] = t.eventually[e.Name].add(e)
	}
	addBranches(t.rare, o.Rare)
	addBranches(t.siteFaults, o.SiteFaults)
	t.updateWatermarks(ran)
	t.addUnjudged(ran)
	if diverged != nil && (t.diverged == nil || diverged.Index < t.diverged.Index) {
		t.diverged, t.closed = diverged, true
	}
	if o.Failure == nil {
		return false
	}
	if !c.Collect || ran.blocked() { // a blocked run takes seconds and may leak a goroutine
		t.closed = true
	}
	variant := ""
	if c.Variant != nil {
		variant = c.Variant(o.Failure)
	}
	return t.addFailure(ran, variant, c.Collect)
}

// addFailure stores the earliest run of each key and counts the later runs. If the campaign collects failures, it
// prefers a run with fewer choices, which is easier to shrink. It reports whether the key is new.
func (t *tally) addFailure(ran Ran, variant string, collect bool) (isNew bool) {
	at := slices.IndexFunc(t.failures, func(known failing) bool {
		return known.Outcome.Failure.Key == ran.Outcome.Failure.Key && known.variant == variant
	})
	if at < 0 {
		t.failures = append(t.failures, failing{Ran: ran, variant: variant, times: 1})
		return true
	}
	known := &t.failures[at]
	known.times++
	order := cmp.Compare(ran.Index, known.Index)
	if collect {
		order = cmp.Or(cmp.Compare(ran.Outcome.NonDefault, known.Outcome.NonDefault), order)
	}
	if order < 0 {
		known.Ran = ran
	}
	return false
}

func counts(m map[string]uint64) []Count {
	var out []Count
	for name, times := range m {
		out = append(out, Count{Name: name, Times: times})
	}
	slices.SortFunc(out, func(a, b Count) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// byName returns the values of a map, sorted by key.
func byName[T any](m map[string]T) []T {
	var out []T
	for _, name := range slices.Sorted(maps.Keys(m)) {
		out = append(out, m[name])
	}
	return out
}
