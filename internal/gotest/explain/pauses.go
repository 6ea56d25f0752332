package explain

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// pause is a place at which a goroutine can sleep, so that plain Go runs the goroutines in the order of a failing run.
type pause struct {
	at     overlay.Taken
	where  position
	place  gotest.Place
	turn   int           // of the goroutine, from 1; 0: the failing run has held it back there
	length time.Duration // 0: it does not sleep
}

// maxPauses is the number of pauses up to which the whole order is imposed.
const maxPauses = 12

// pausesOf returns a pause for each delay of a failing run, and then one for each later change to another goroutine. A
// delay needs no other pauses if the goroutines otherwise run as they do in plain Go. In the failing run, a goroutine
// runs until it waits, while plain Go runs all at once: with all pauses, each change has its time.
func pausesOf(pkg gotest.Package, a account.Account) []pause {
	var all []pause
	for i, d := range a.Run.Delays {
		operation, _ := pkg.CallSite(d.Stack)
		p := pause{at: d, where: before, place: a.Held[i].Place, length: max(nativeSleep, longStall(d))}
		switch {
		case d.Point == 0:
			p.where = inGoroutine
		case account.DelayedAfter(d, operation):
			p.where = after
		}
		all = append(all, p)
	}
	for _, p := range changes(pkg, a, all) {
		if _, err := withPauses(pkg, []pause{p}); err == nil { // the others may do where no sleep can be
			all = append(all, p)
		}
	}
	return all
}

// longStall returns how long a delay lasts that has to outlast a sleep or a timeout of the test, or 0.
func longStall(d overlay.Taken) time.Duration {
	switch {
	case d.Point == 0 || d.Kind <= overlay.MaxStall:
		return 0
	case d.Kind == overlay.Deadline: // What the timer causes needs some time, too.
		return d.Length.Round(time.Millisecond) + nativeSleep
	}
	return d.Kind.Stall()
}

// ofDelays returns the pauses at which the failing run has held a goroutine back.
func ofDelays(pauses []pause) []pause {
	return slices.DeleteFunc(slices.Clone(pauses), func(p pause) bool { return p.turn > 0 })
}

// changes returns a pause before the first operation of each turn of a goroutine, from the first delay on.
func changes(pkg gotest.Package, a account.Account, held []pause) []pause {
	var all []pause
	source, latest, turn := gotest.Source{}, uint32(0), -1
	for _, e := range executed(a) {
		operation, at := pkg.CallSite(e.Stack)
		if at.File == "" || e.Goroutine == latest {
			continue
		}
		latest = e.Goroutine
		turn++
		p := pause{at: e, place: pkg.Place(source, operation, at), turn: turn}
		if i := slices.IndexFunc(held, func(h pause) bool { return h.at.Delay == e.Delay }); i >= 0 {
			p.where = held[i].where
		}
		known := slices.ContainsFunc(all, func(other pause) bool { return other.place == p.place })
		if turn > 0 && !known {
			all = append(all, p)
		}
		if len(all) == maxPauses {
			break
		}
	}
	return all
}

// scheduled returns the pauses with lengths for which the turns of the selected ones follow each other.
func scheduled(pauses []pause, selected map[int]bool) []pause {
	all := slices.Clone(pauses)
	now, ends := time.Duration(0), map[uint32]time.Duration{} // of the latest pause of each goroutine
	for i := range all {
		all[i].length = 0
		if !selected[i] {
			continue
		}
		now += nativeSleep
		goroutine := all[i].at.Goroutine
		all[i].length, ends[goroutine] = now-ends[goroutine], now
	}
	return all
}

// executed returns the operations of a failing run from its first delay on, in the order in which they took place: one
// before which a goroutine was held back follows what the others did meanwhile.
func executed(a account.Account) []overlay.Taken {
	delayOf := func(e overlay.Taken) int {
		return slices.IndexFunc(a.Run.Delays, func(d overlay.Taken) bool {
			return d.Goroutine == e.Goroutine && (d.Point == e.Point || d.Point == 0 && e.Point == 1)
		})
	}
	begin := slices.IndexFunc(a.Run.Events, func(e overlay.Taken) bool { return delayOf(e) >= 0 })
	if begin < 0 {
		return nil
	}
	var order []overlay.Taken
	waiting := map[uint32]overlay.Taken{} // held back, by goroutine
	for _, e := range a.Run.Events[begin:] {
		if held, ok := waiting[e.Goroutine]; ok {
			order = append(order, held)
			delete(waiting, e.Goroutine)
		}
		if i := delayOf(e); i >= 0 && a.Run.Delays[i].Point != 0 {
			waiting[e.Goroutine] = a.Run.Delays[i]
			continue
		}
		order = append(order, e)
	}
	for _, d := range a.Run.Delays { // they have done nothing else
		if held, ok := waiting[d.Goroutine]; ok && held.Point == d.Point {
			order = append(order, held)
		}
	}
	return order
}

// withPauses returns the source files in which goroutines pause. The pause number i sleeps for as long as its variable
// in the environment says.
func withPauses(pkg gotest.Package, pauses []pause) (changed map[string][]byte, err error) {
	changed = map[string][]byte{}
	for i, p := range pauses {
		operation, at := pkg.CallSite(p.at.Stack)
		if at.File == "" {
			return nil, errNoPlace
		}
		text, again := changed[at.File]
		if !again {
			if text, err = os.ReadFile(at.File); err != nil {
				return nil, err
			}
		}
		inserted := sleep{at.Line, p.where, gotest.Method(operation), i}
		if changed[at.File], err = inserted.insert(text); err != nil {
			return nil, err
		}
	}
	return changed, nil
}

// environment returns the variables that set the lengths of pauses.
func environment(pauses []pause) []string {
	var env []string
	for i, p := range pauses {
		env = append(env, fmt.Sprintf("%s%d=%d", sleepVariable, i, p.length.Milliseconds()))
	}
	return env
}
