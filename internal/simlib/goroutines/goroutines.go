// Package goroutines finds out where a goroutine of this process waits.
//
// A goroutine is identified by a frame on its stack: a function with the address of its first argument, such as
// "sim.(*task).call(0xc000123456". That function must not be inlined, and must keep its argument alive.
//
// The runtime stops all goroutines while it writes their stacks, so that is for runs that have failed already, or
// have stood still for seconds. Only Self is cheap.
//
//simvet:outside it examines the goroutines that run Worlds
package goroutines

import (
	"runtime"
	"strings"
)

// Find returns what the goroutine with the given frame waits for, as reported by the runtime ("chan receive"), and its
// stack. Both are empty if there is no such goroutine.
func Find(frame string) (state, stack string) {
	state, stack, _ = Family(frame)
	return state, stack
}

// Family is like Find. It also returns the states, at the same moment, of the goroutines that this goroutine has
// started, directly or through goroutines that still exist.
func Family(frame string) (state, stack string, descendants []string) {
	var family []goroutine
	children := map[string][]goroutine{}
	for record := range strings.SplitSeq(allStacks(), "\n\n") {
		g := parse(record)
		children[g.parent] = append(children[g.parent], g)
		if family == nil && strings.Contains(record, frame) {
			family, state, stack = []goroutine{g}, g.state, g.stack
		}
	}
	for i := 0; i < len(family); i++ {
		for _, child := range children[family[i].id] {
			family, descendants = append(family, child), append(descendants, child.state)
		}
	}
	return state, stack, descendants
}

// All returns the stack of each goroutine, by its number.
func All() map[string]string {
	stacks := map[string]string{}
	for record := range strings.SplitSeq(allStacks(), "\n\n") {
		g := parse(record)
		stacks[g.id] = g.stack
	}
	return stacks
}

// goroutine is one record of runtime.Stack.
type goroutine struct{ id, parent, state, stack string }

func parse(record string) (g goroutine) {
	header, stack, _ := strings.Cut(record, "\n")
	g.id, _, _ = strings.Cut(strings.TrimPrefix(header, "goroutine "), " ")
	_, g.state, _ = strings.Cut(header, "[")
	g.state, _, _ = strings.Cut(g.state, "]")
	g.state, _, _ = strings.Cut(g.state, ",") // drop the duration of the wait, as in "select, 2 minutes"
	_, g.parent, _ = strings.Cut(stack, " in goroutine ")
	g.parent, _, _ = strings.Cut(g.parent, "\n")
	g.stack = strings.TrimSuffix(stack, "\n")
	return g
}

// allStacks returns the stacks of all goroutines as text, up to 64 MB.
func allStacks() string {
	for size := 1 << 20; ; size *= 4 {
		text := make([]byte, size)
		if n := runtime.Stack(text, true); n < size || size >= 64<<20 {
			return string(text[:n])
		}
	}
}
