package narrative

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A Timeout is the end of a sleep, a poll or another wait by its timer.
type Timeout struct {
	Stack []overlay.Frame // the frames of the module, the innermost first; never empty
	// Delayed is 0 unless a goroutine is delayed when the timer fires. In that case it is the total time for which the
	// run has had a delayed goroutine so far.
	Delayed time.Duration
}

// Timeouts returns the timeouts that precede the first failed check of a run. The run must have recorded its operations
// (overlay.Result.Operations). The result ends with the last timeout that fires during a delay.
func Timeouts(p gotest.Package, r overlay.Result) (all []Timeout) {
	// By goroutine: whether it is delayed now, the stack at which it last blocked, and whether a timer has started it.
	isDelayed, blockedAt, ofTimer := map[uint32]bool{}, map[uint32]uint32{}, map[uint32]bool{}
	now, delayed := uint64(0), time.Duration(0)
	add := func(stack uint32) bool {
		t := Timeout{Stack: slices.DeleteFunc(slices.Clone(r.Stacks[stack].Stack), func(f overlay.Frame) bool {
			return !OriginOf(p, f.File).inModule()
		})}
		if len(isDelayed) > 0 {
			t.Delayed = delayed
		}
		if len(t.Stack) > 0 {
			all = append(all, t)
		}
		return len(t.Stack) > 0
	}
	for _, o := range r.Operations {
		if o.Action == shm.Performs && failsCheck(r.Stacks[o.Stack].Stack) {
			break
		}
		if len(isDelayed) > 0 && o.At > now {
			delayed += time.Duration(o.At - now)
		}
		now = max(now, o.At)
		_, hasBlocked := blockedAt[o.Goroutine]
		switch g := o.Goroutine; {
		case o.Action == shm.IsDelayed:
			isDelayed[g] = true
		case o.Action == shm.Performs:
			delete(isDelayed, g)
			// The stack of a time.AfterFunc callback is taken from its first operation.
			ofTimer[g] = ofTimer[g] && !add(o.Stack)
		case o.Action == shm.Blocks:
			blockedAt[g] = o.Stack
		case o.Action != shm.IsWoken, isDelayed[g]:
		case o.Waker == 0 && !hasBlocked: // A Waker of 0 is a timer, which here starts a new goroutine.
			ofTimer[g] = now > 0
		case o.Waker == 0, ofTimer[o.Waker]: // A context's timer starts a goroutine that wakes the waiters.
			add(blockedAt[g])
		}
	}
	for len(all) > 0 && all[len(all)-1].Delayed == 0 {
		all = all[:len(all)-1]
	}
	return all
}
