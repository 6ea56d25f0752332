package sim

import "runtime"

// codeStacks records which code scheduled each step or callback. A step begins in the World's loop, but the code
// that decided when it runs is the code that parked the task, or woke it.
type codeStacks struct {
	stacks  map[*ticket][]uintptr
	current []uintptr // for the current step or callback
}

// maxFrames bounds a stack; most of the innermost frames are the World's own.
const maxFrames = 48

// record keeps the stack of the code that schedules a ticket, which stands for a step or a callback.
func (o *codeStacks) record(t *ticket) {
	if o != nil {
		o.stacks[t] = o.stack()
	}
}

// setCurrent marks a ticket's step or callback as the current one.
func (o *codeStacks) setCurrent(t *ticket) { o.current = o.stacks[t] }

// stack returns the caller's stack, followed by the stack of the code that scheduled the current step or callback.
func (o *codeStacks) stack() []uintptr {
	pcs := make([]uintptr, maxFrames)
	pcs = pcs[:runtime.Callers(2, pcs)]
	return append(pcs, o.current[:min(len(o.current), maxFrames)]...)
}
