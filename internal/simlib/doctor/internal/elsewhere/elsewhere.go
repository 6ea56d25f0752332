package elsewhere

import "time"

// Jitter returns a value from the real clock. It has returned, and left the stack, before the value affects the run.
func Jitter() int { return read() }

func read() int {
	return time.Now().Nanosecond() // planted: dependency
}

// Unused also reads the clock, but nobody calls it.
func Unused() int { return time.Now().Nanosecond() }
