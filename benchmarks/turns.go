package main

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// contestant is one of the implementations that a benchmark compares. Its run function does n operations and returns
// how long they took, not counting setup.
type contestant struct {
	name  string
	run   func(n int) (time.Duration, error)
	least int // minimum number of operations for a meaningful time; 0 means 1
}

// result has a contestant's nanoseconds per operation in each turn, in order. A turn is one timed call of its run.
type result []float64

// median returns the median of all turns.
func (r result) median() float64 {
	sorted := slices.Sorted(slices.Values(r))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// over returns how many times as long r takes as rival: the median of the ratios of their turns in the same round.
func (r result) over(rival result) float64 {
	ratios := make(result, len(r))
	for i := range r {
		ratios[i] = r[i] / rival[i]
	}
	return ratios.median()
}

// perSecond returns the operations a second at the median cost.
func (r result) perSecond() float64 { return 1e9 / r.median() }

// takeTurns runs the contestants in turn, s.rounds times. Before that it finds out how many operations of each
// contestant take the time s.slice, which also warms them up.
func takeTurns(s settings, contestants ...contestant) ([]result, error) {
	counts := make([]int, len(contestants))
	for i, c := range contestants {
		n, err := fill(c, s.slice)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
		counts[i] = n
	}
	results := make([]result, len(contestants))
	for range s.rounds {
		for i, c := range contestants {
			took, err := c.run(counts[i])
			if err != nil {
				return nil, fmt.Errorf("%s: %w", c.name, err)
			}
			results[i] = append(results[i], float64(took)/float64(counts[i]))
		}
	}
	return results, nil
}

// fill returns how many of a contestant's operations fill the time slice.
func fill(c contestant, slice time.Duration) (int, error) {
	for n := max(1, c.least); n < 1<<40; {
		took, err := c.run(n)
		if err != nil {
			return 0, err
		}
		if took >= slice/4 {
			return max(1, c.least, int(float64(n)*float64(slice)/float64(took))), nil
		}
		if took < slice/100 {
			n *= 10
		} else {
			n *= 4
		}
	}
	return 0, errors.New("it takes no time")
}

// nanoseconds formats the median.
func (r result) nanoseconds() string { return number(r.median()) + " ns" }
