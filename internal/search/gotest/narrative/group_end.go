package narrative

import (
	"maps"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A goroutine of WaitGroup.Go calls Done after the program's function has returned, so that point has no line of the
// program. A delay there is shown at the line that has started the goroutine.

// EndsGoroutine reports whether an operation, as gotest.Package.Site returns it, is the call of Done at the end of a
// goroutine of WaitGroup.Go.
func EndsGoroutine(operation string) bool {
	return strings.HasPrefix(operation, "sync.(*WaitGroup).Go.func")
}

// withStartLines returns a copy of a run in which each delay at the end of a goroutine of WaitGroup.Go has a longer
// stack: the frames that have called WaitGroup.Go are appended.
func (t narrator) withStartLines(r overlay.Result) overlay.Result {
	for i, d := range r.Delays {
		if _, at := t.Package.Site(d.Stack); d.Point == 0 || at.File != "" {
			continue
		}
		d.Stack = slices.Concat(d.Stack, t.startOf(r, d.Goroutine))
		if operation, _ := t.Package.Site(d.Stack); !EndsGoroutine(operation) {
			continue
		}
		d.Cut = true // Mark the stack as cut, so that its outermost frame is not taken for the goroutine's function.
		r.Delays, r.Operations, r.Stacks = slices.Clone(r.Delays), slices.Clone(r.Operations), maps.Clone(r.Stacks)
		id := slices.Max(slices.Collect(maps.Keys(r.Stacks))) + 1 // Other goroutines share the original stack.
		r.Delays[i], r.Stacks[id] = d, d
		for j, o := range r.Operations {
			if o.Action == shm.IsDelayed && o.Goroutine == d.Goroutine && o.Point == d.Point {
				r.Operations[j].Stack = id
			}
		}
	}
	return r
}

// startOf returns the stack of the call that has started a goroutine, without the innermost frames that are outside the
// program. It is nil if the run has no log of its operations.
func (t narrator) startOf(r overlay.Result, goroutine uint32) []overlay.Frame {
	started := slices.IndexFunc(r.Operations, func(o shm.Operation) bool {
		return o.Action == shm.IsWoken && o.Goroutine == goroutine
	})
	for _, o := range slices.Backward(r.Operations[:started+1]) {
		if o.Action == shm.Performs && o.Goroutine == r.Operations[started].Waker {
			stack := r.Stacks[o.Stack].Stack
			if _, at := t.Package.CallSite(stack); at.File != "" {
				return stack[slices.Index(stack, at):]
			}
			break
		}
	}
	return nil
}
