package simtest

import (
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/internal/findings/account"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// maxGaps bounds the gaps of one kind that a scenario reports.
const maxGaps = 32

// gaps collects what the passing runs of a scenario have left open.
type gaps struct {
	exhaustive bool

	mu       sync.Mutex // guards what follows, since runs are concurrent
	runs     int
	panicked int      // the runs with sim.Unchecked.Panics
	panics   []string // of any run
	random   bool     // in any run
	undone   []string // in all runs
	vacuous  []string // in all runs
}

// scenario is check.Scenario for runs that are collected. With a spare, they must be sequential.
func (g *gaps) scenario(name string, body func(*check.Run), spare *sim.Spare) explore.Scenario {
	return explore.Scenario{Name: name, Body: func(chooser choice.Chooser, keep bool) explore.Outcome {
		var left sim.Unchecked
		s := check.Settings{Name: name, Chooser: chooser, Spare: spare, Passed: func(u sim.Unchecked) { left = u }}
		if keep {
			s.Keep = trace.All
		}
		outcome := check.Execute(s, body)
		if outcome.Failure == nil {
			g.add(left, outcome.Vacuous)
		}
		return outcome
	}}
}

func (g *gaps) add(u sim.Unchecked, vacuous []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.runs == 0 {
		g.undone, g.vacuous = u.Undone, vacuous
	}
	g.runs++
	g.undone, g.vacuous = intersect(g.undone, u.Undone), intersect(g.vacuous, vacuous)
	g.random = g.random || u.Random
	if len(u.Panics) > 0 {
		g.panicked++
		all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(g.panics, u.Panics))))
		g.panics = all[:min(len(all), maxGaps)]
	}
}

func intersect(a, b []string) []string {
	if slices.Equal(a, b) {
		return a
	}
	return slices.DeleteFunc(slices.Clone(a), func(s string) bool { return !slices.Contains(b, s) })
}

// addTo returns an account with the gaps. If every run has ended during a panic, none counts as passed.
func (g *gaps) addTo(a account.Account) account.Account {
	if g == nil || a.Failed > 0 { // The failing runs may have done the rest.
		return a
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, what := range g.panics {
		a.AddGap(what, "a deferred call still waits when its node stops: fix the panic, or let the call return")
	}
	if g.panicked > 0 && g.panicked == g.runs {
		a.SetAside(account.Inconclusive, a.Passed)
		a.Passed = 0
	}
	remedy := "no run gets there: start workloads before World.Run, and keep them running for long enough"
	if g.exhaustive {
		remedy += "; for faults, use Check"
	}
	for _, what := range g.undone[:min(len(g.undone), maxGaps)] {
		a.AddGap(what, remedy)
	}
	if g.exhaustive && g.random {
		a.AddGap("other values of env.Rand", "use Check, too")
	}
	return a
}
