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

// EndsGoroutine reports whether the operation of a gotest.Package.Site is the end of a goroutine of WaitGroup.Go.
func EndsGoroutine(operation string) bool {
	return strings.HasPrefix(operation, "sync.(*WaitGroup).Go.func")
}

// withStartLines returns a run in which the stack of each such delay continues with the call of WaitGroup.Go.
func (t narrator) withStartLines(r overlay.Result) overlay.Result {
	for i, d := range r.Delays {
		if _, at := t.Package.Site(d.Stack); d.Point == 0 || at.File != "" {
			continue
		}
		d.Stack = slices.Concat(d.Stack, t.startOf(r, d.Goroutine))
		if operation, _ := t.Package.Site(d.Stack); !EndsGoroutine(operation) {
			continue
		}
		d.Cut = true // The added frames must not name the goroutine.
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

// startOf returns the stack of the last operation before a goroutine was started, from the line of the program on. It
// is nil if the run has no log of its operations.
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
