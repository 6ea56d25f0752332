package explore

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore/internal/steps"
)

// Moments finds the moments of a failing run that decided its outcome. It replays the run up to a step, continues with
// fresh seeds from there, and counts how many of these continuations fail in the same way. A step at which the failing
// fraction jumps has decided the outcome. The zero value is suited to interactive use.
type Moments struct {
	Continuations int // the number of continuations from each step; zero: 20
	Runs          int // maximum for the whole search; zero: 600
	Parallel      int // number of concurrent runs; zero: one per core
	// For is the real time after which no further step is tried; zero: no limit.
	For time.Duration
}

// Moment is a step that decided the outcome, or the last of several that did so together.
type Moment struct {
	Step          uint64        // as in the trace
	At            time.Duration // when it happened
	Before, After int           // continuations that fail, from just before the step and from just after it
	Of            int           // the number of continuations tried for each of Before and After
	// Steps is 0 for a single step. Otherwise the failing fraction rises over this number of steps, from the time Since
	// on, and Before is measured just before the first of these steps.
	Steps uint64
	Since time.Duration
}

// A step counts as decisive if the fraction of failing continuations rises there by at least minJump/jumpOf. A smaller
// rise is taken for chance, or for a gradual change.
const (
	minJump = 2
	jumpOf  = 5
)

// Decided returns, in order, the steps at which the fraction of failing continuations rises by two fifths or more.
// Where it rises gradually, or a limit ends the search, a moment has several steps. Decided returns no moments if the
// run always fails, or if it had more than one World (each World numbers its steps separately).
func (m Moments) Decided(ctx context.Context, body Body, file File, outcome Outcome) []Moment {
	if m.Continuations <= 0 {
		m.Continuations = 20
	}
	if m.Runs <= 0 {
		m.Runs = 600
	}
	if m.Parallel <= 0 {
		m.Parallel = runtime.GOMAXPROCS(0)
	}
	times := timesOfSteps(outcome)
	if times == nil {
		return nil
	}
	s := &momentSearch{Moments: m, ctx: ctx, body: body, file: file, known: map[uint64]int{}}
	if m.For > 0 {
		s.until = time.Now().Add(m.For)
	}
	moments := rises(0, uint64(len(times)-1), m.Continuations, s.failing)
	for i, moment := range moments {
		moments[i].At = times[moment.Step]
		if moment.Steps > 0 {
			moments[i].Since = times[moment.Step-moment.Steps+1]
		}
	}
	return moments
}

// rises bisects the steps in (low, high] to find where the number of failing continuations jumps. all is the number of
// continuations per step. failing returns how many of them fail when they start after a step, or false if that is not
// known.
func rises(low, high uint64, all int, failing func(step uint64) (count int, ok bool)) []Moment {
	before, okBefore := failing(low)
	after, okAfter := failing(high)
	if !okBefore || !okAfter || (after-before)*jumpOf < all*minJump {
		return nil
	}
	whole := Moment{Step: high, Before: before, After: after, Of: all}
	if high-low <= 1 {
		return []Moment{whole}
	}
	middle := low + (high-low)/2
	if parts := slices.Concat(rises(low, middle, all, failing), rises(middle, high, all, failing)); len(parts) > 0 {
		return parts
	}
	whole.Steps = high - low
	return []Moment{whole}
}

// momentSearch runs the continuations of a run.
type momentSearch struct {
	Moments
	ctx   context.Context
	body  Body
	file  File
	until time.Time      // zero: no limit
	known map[uint64]int // continuations that fail, by the step after which they start
	runs  int
}

// failing counts the continuations from after a step that fail. It returns false if a limit is reached.
func (s *momentSearch) failing(step uint64) (count int, ok bool) {
	if count, ok := s.known[step]; ok {
		return count, true
	}
	if s.runs+s.Continuations > s.Runs || s.ctx.Err() != nil || !s.until.IsZero() && time.Now().After(s.until) {
		return 0, false
	}
	s.runs += s.Continuations
	var failed, next atomic.Int64
	var running sync.WaitGroup
	for range s.Parallel {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < s.Continuations; i = int(next.Add(1)) - 1 {
				fresh := choice.NewSeeded(SeedAt(s.file.Seed, i+1))
				recorded := choice.NewReplayer(s.file.Choices, nil)
				o := s.body(steps.NewSwitch(recorded, step, fresh), false)
				if o.Failure != nil && o.Failure.Key == s.file.Failure.Key {
					failed.Add(1)
				}
			}
		})
	}
	running.Wait()
	if s.ctx.Err() != nil { // the cancellation may have skipped some runs, so the count is incomplete
		return 0, false
	}
	s.known[step] = int(failed.Load())
	return s.known[step], true
}

// timesOfSteps returns the time of each step of a run with one World, and nil for other runs.
func timesOfSteps(o Outcome) []time.Duration {
	times := []time.Duration{0}
	for _, e := range o.Trace {
		switch last := uint64(len(times) - 1); {
		case e.ID == 0: // a log line, not an event
			continue
		case e.Step < last:
			return nil
		default:
			for uint64(len(times)-1) < e.Step {
				times = append(times, e.At)
			}
		}
	}
	if len(times) == 1 {
		return nil
	}
	return times
}
