package ratesearch

import (
	"math"
	"time"
)

// horizon is for how long a rate has to hold, if response times continued to grow as they do in a step.
const horizon = 30 * time.Second

// Grows reports whether response times grow in a step such that they exceed limit soon. means are the average response
// times in equal parts of the step, each of which takes as long as every.
//
// A target that gets a little more than it can answer is slow only after a while. Its queue grows steadily, while that
// of a target which keeps up rises and falls: the growth must be clear compared with how much it varies.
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
