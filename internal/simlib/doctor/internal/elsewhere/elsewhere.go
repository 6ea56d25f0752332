package elsewhere

import "time"

// Jitter has returned, and is no longer on the stack, when its value shows in the run.
func Jitter() int { return read() }

func read() int {
	return time.Now().Nanosecond() // planted: dependency
}

// Unused also reads the clock, but nobody calls it.
func Unused() int { return time.Now().Nanosecond() }
