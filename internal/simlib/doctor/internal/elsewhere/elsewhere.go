package elsewhere

import "time"

// Jitter returns a value from the real clock. It is a source of nondeterminism in a dependency, which the tests of
// package doctor must trace to the line marked "planted". Jitter is no longer on the stack when its value affects the
// run.
func Jitter() int { return read() }

func read() int {
	return time.Now().Nanosecond() // planted: dependency
}

// Unused also reads the clock, but nobody calls it.
func Unused() int { return time.Now().Nanosecond() }
