package explain

import (
	"os"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/narrative"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// pause is a place at which a goroutine can sleep, so that plain Go runs the goroutines in the order of a failing run.
type pause struct {
	at    overlay.Taken // the point of the failing run at which the goroutine sleeps
	where position      // where the sleep goes, relative to the statement of that point
	place gotest.Place  // the line of the source, for the report
	// turn numbers the switches between goroutines in the failing run, from 1. A goroutine's turn lasts from one switch
	// to the next. turn is 0 for the pause of a delay, and for the pause of a rival.
	turn int
	// rival reports that the pause precedes an operation that overtakes a delayed goroutine; see narrative.Rival.
	rival  bool
	length time.Duration // 0 for no sleep
	pass   int           // how often goroutines had passed the line before the delay, in the failing run
	once   bool          // only the pass that the field pass numbers sleeps, and no pass near it
	// simple keeps the sleep out of expressions. A sleep within an expression needs type parameters.
	simple bool
	// withinCall puts the sleep into the function of the standard library that the line calls.
	withinCall bool
}

// site returns the line that gets the sleep, and the function that it calls.
func (p pause) site(pkg gotest.Package) (operation string, at overlay.Frame) {
	switch {
	case p.withinCall:
		return pkg.LibrarySite(p.at.Stack)
	case p.where == inGoroutine:
		return pkg.CallSite(p.at.Stack)
	}
	return pkg.Site(p.at.Stack)
}

// These limits keep a pause in a loop from taking for ever.
const (
	maxSleeps   = 20
	maxSleeping = 2 * time.Second
)

// sleepPasses returns how many passes through the line skip the sleep, and how many then sleep. The passes before and
// after the delayed pass sleep, too, because the number of that pass may differ under plain Go.
func (p pause) sleepPasses() (skip, times int) {
	times = int(min(maxSleeps, max(1, maxSleeping/max(p.length, 1))))
	switch {
	case p.once:
		return p.pass, 1
	case p.pass < times:
		return 0, times
	}
	return p.pass - times/2, times
}

// To impose the whole order of a run, at most maxPauses pauses are used, within the first maxTurns switches between
// goroutines.
const (
	maxPauses = 12
	maxTurns  = 200
)

// maxRivals is the number of rivals that get a pause.
const maxRivals = 4

// pausesOf returns a pause for each delay of a failing run, then one for each later switch between goroutines, and last
// the pauses for rivals (operations that overtake a delayed goroutine). The pauses of the delays suffice if plain Go
// otherwise keeps the failing order. If not, the pauses at the switches give each turn its own time slot: the
// simulation runs one goroutine until it waits, while plain Go runs all at once.
func pausesOf(pkg gotest.Package, a narrative.Narrative) []pause {
	var all []pause
	points := narrative.Points(a.Run)
	for i, d := range a.Run.Delays {
		p := pause{at: d, place: a.Delays[i].Place, length: sleepFor(d, a.Delays[i].Lasted), pass: a.Delays[i].Pass}
		p.withinCall = a.Delays[i].WithinCall
		switch operation, at := p.site(pkg); {
		case p.withinCall:
			p.place = pkg.Place(gotest.Source{}, operation, at)
		case d.Point == 0: // The goroutine is delayed at its start.
			p.where, p.pass = inGoroutine, 0
		case narrative.EndsGoroutine(operation):
			p.where = atEnd
		case narrative.DelayedAfter(d, operation):
			p.where = after
		}
		all = append(all, placed(pkg, p, points))
	}
	optional := switchPauses(pkg, points, all)
	for _, rival := range a.Rivals[:min(len(a.Rivals), maxRivals)] {
		optional = append(optional, placed(pkg, pause{rival: true, pass: rival.Pass}.movedTo(pkg, rival.Taken), nil))
	}
	return append(all, slices.DeleteFunc(optional, func(p pause) bool { return !p.fits(pkg) })...)
}

// fits reports whether the source has a place for the pause.
func (p pause) fits(pkg gotest.Package) bool {
	_, err := withPauses(pkg, []pause{p})
	return err == nil
}

// movedTo returns a copy of the pause that is placed before another point.
func (p pause) movedTo(pkg gotest.Package, point overlay.Taken) pause {
	operation, at := pkg.Site(point.Stack)
	p.at, p.where, p.place, p.withinCall = point, before, pkg.Place(gotest.Source{}, operation, at), false
	return p
}

// placed returns the first of these pauses that fits, if any does: p itself, a pause before the next operation of p's
// goroutine, or a pause before a call that leads to p's line.
func placed(pkg gotest.Package, p pause, points []overlay.Taken) pause {
	candidates := []pause{p}
	next := slices.IndexFunc(points, func(point overlay.Taken) bool {
		_, at := pkg.CallSite(point.Stack)
		return point.Goroutine == p.at.Goroutine && point.Point > p.at.Point && at.File != ""
	})
	if next >= 0 {
		moved := p.movedTo(pkg, points[next])
		moved.pass = 0
		candidates = append(candidates, moved)
	}
	for i := 1; i < len(p.at.Stack) && p.where == before; i++ {
		caller := p.at
		caller.Stack = caller.Stack[i:]
		candidates = append(candidates, p.movedTo(pkg, caller))
	}
	return candidates[max(0, slices.IndexFunc(candidates, func(c pause) bool { return c.fits(pkg) }))]
}

// simplifyPauses returns the pauses for a second build, after the first build has failed. It drops the pauses at
// switches between goroutines, makes the other pauses simple, and moves each pause in a dependency to the line of the
// module that calls the dependency.
func simplifyPauses(pkg gotest.Package, pauses []pause) []pause {
	pauses = slices.DeleteFunc(slices.Clone(pauses), func(p pause) bool { return p.turn > 0 })
	for i, p := range pauses {
		_, at := pkg.CallSite(p.at.Stack)
		if own := narrative.OwnFrame(pkg, p.at.Stack); own >= 0 && (p.at.Stack[own] != at || p.withinCall) {
			p.at.Stack = p.at.Stack[own:]
			pauses[i] = p.movedTo(pkg, p.at)
		}
		pauses[i].simple = true
	}
	return pauses
}

// sleepFor returns the length of the sleep for a delay that has lasted some virtual time.
func sleepFor(d overlay.Taken, lasted time.Duration) time.Duration {
	if long := longStall(d); long > 0 {
		return max(defaultSleep, long)
	}
	return min(max(defaultSleep, (2*lasted).Round(defaultSleep)), maxSleeping/2)
}

// longStall returns the length of a delay that has to outlast a sleep or a timeout of the test. It returns 0 for any
// other delay.
func longStall(d overlay.Taken) time.Duration {
	switch {
	case d.Point == 0 || d.Kind <= overlay.MaxStall: // The kinds up to MaxStall last at most 5 ms.
		return 0
	case d.Kind == overlay.Deadline: // Add time for the timer's effects to take place.
		return d.Length.Round(time.Millisecond) + defaultSleep
	}
	return d.Kind.Stall()
}

// delayPauses returns the pauses at which the failing run has delayed a goroutine.
func delayPauses(pauses []pause) []pause {
	return slices.DeleteFunc(slices.Clone(pauses), func(p pause) bool { return p.turn > 0 || p.rival })
}

// switchPauses returns a pause before the first operation of each turn of a goroutine, from the first delay on.
func switchPauses(pkg gotest.Package, points []overlay.Taken, delays []pause) []pause {
	// Begin after the last point that a goroutine passes before its delay or, without such a point, at the start.
	begin := len(points)
	for _, d := range delays {
		begin = min(begin, 1+slices.IndexFunc(points, func(e overlay.Taken) bool {
			return e.Goroutine == d.at.Goroutine && e.Point+1 == d.at.Point
		}))
	}
	var all []pause
	latest, turn := uint32(0), -1
	for _, e := range points[begin:] {
		if _, at := pkg.CallSite(e.Stack); at.File == "" || e.Goroutine == latest {
			continue
		}
		latest = e.Goroutine
		turn++
		if turn == maxTurns || len(all) == maxPauses {
			break
		}
		p := pause{turn: turn}.movedTo(pkg, e)
		same := func(d pause) bool { return d.at.Goroutine == e.Goroutine && d.at.Point == e.Point }
		if i := slices.IndexFunc(delays, same); i >= 0 {
			p.where, p.pass = delays[i].where, delays[i].pass
		}
		if turn > 0 && !slices.ContainsFunc(all, func(other pause) bool { return other.place == p.place }) {
			all = append(all, p)
		}
	}
	return all
}

// withOrderedSleeps sets the lengths of the selected pauses so that they end in order, defaultSleep apart.
// (defaultSleep is the usual length of a sleep under plain Go.) The other pauses do not sleep.
func withOrderedSleeps(pauses []pause, selected map[int]bool) []pause {
	all := slices.Clone(pauses)
	now, ends := time.Duration(0), map[uint32]time.Duration{} // when the pause of each goroutine ends
	for i := range all {
		all[i].length = 0
		if !selected[i] {
			continue
		}
		now += defaultSleep
		goroutine := all[i].at.Goroutine
		all[i].length, ends[goroutine] = now-ends[goroutine], now
	}
	return all
}

// withPauses returns the source files in which goroutines pause. Each pause reads the length of its sleep from an
// environment variable that has the pause's index in its name.
func withPauses(pkg gotest.Package, pauses []pause) (changed map[string][]byte, err error) {
	changed = map[string][]byte{}
	for i, p := range pauses {
		operation, at := p.site(pkg)
		if at.File == "" {
			return nil, errNoPlace
		}
		file, line := pkg.PlainLine(at)
		text, again := changed[at.File]
		if !again {
			if text, err = os.ReadFile(file); err != nil {
				return nil, err
			}
		}
		inserted := sleep{line, p.where, gotest.Method(operation), i, p.simple}
		if changed[at.File], err = inserted.insert(text); err != nil {
			return nil, err
		}
	}
	return changed, nil
}
