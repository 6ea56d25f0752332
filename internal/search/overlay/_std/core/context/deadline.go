// Added to package context by windtunnel: a goroutine that consults a context can be delayed until its deadline.

package context

import "unsafe"

//go:linkname seededOn runtime.seededOn
func seededOn() bool

//go:linkname seededUsesTimer runtime.seededUsesTimer
func seededUsesTimer(timer unsafe.Pointer)

// seededMaxDepth is the number of nested contexts that are searched for a deadline.
const seededMaxDepth = 16

// seededUsesDeadline tells the scheduler that the calling goroutine depends on the deadline of a context. It calls no
// method of the program. It takes no lock, which would be a scheduling point; goroutines run one at a time.
//
//go:norace
func seededUsesDeadline(c Context) {
	if !seededOn() {
		return
	}
	for range seededMaxDepth {
		switch ctx := c.(type) {
		case *timerCtx:
			seededUsesTimer(unsafe.Pointer(ctx.timer))
			return
		case *cancelCtx:
			c = ctx.Context
		case *valueCtx:
			c = ctx.Context
		default:
			return
		}
	}
}

func (c *timerCtx) Done() <-chan struct{} {
	seededUsesDeadline(c)
	return c.cancelCtx.Done()
}

func (c *timerCtx) Err() error {
	seededUsesDeadline(c)
	return c.cancelCtx.Err()
}
