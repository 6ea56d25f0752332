package ratesearch

import (
	"math"
	"time"
)

// horizon is how far ahead Grows extrapolates the growth of response times.
const horizon = 30 * time.Second

// Grows reports whether the response times of a step (a period of load at one rate) grow fast enough to exceed limit
// within horizon. means are the average response times of consecutive intervals, and every is the length of an
// interval.
//
// A slightly overloaded target becomes slow only after a while. Its queue grows steadily, whereas the queue of a
// healthy target rises and falls. So the mean growth must exceed three standard errors.
func Grows(means []time.Duration, every, limit time.Duration) bool {
	n := len(means) - 1
	if n < 4 {
		return false
	}
	growth := float64(means[n]-means[0]) / float64(n)
	squares := 0.0
	for i := range n {
		rest := float64(means[i+1]-means[i]) - growth
		squares += rest * rest
	}
	deviation := math.Sqrt(squares / float64(n-1) / float64(n))
	return growth > 3*deviation && float64(means[n])+growth*float64(horizon/every) > float64(limit)
}
