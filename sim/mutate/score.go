package mutate

import (
	"fmt"
	"slices"
	"strconv"
)

// A Score describes how soon one strategy finds a mutant.
type Score struct {
	Strategy  string `json:"strategy"`  // a strategy of sim/explore; "" means the scenario's own
	Schedules int    `json:"schedules"` // the maximum number of schedules for each base seed
	// KilledAt holds, for every base seed (the start of one independent search), the number of the first schedule in
	// which the invariant that the mutant names has failed, counted from 1; 0 if it never did.
	KilledAt []int `json:"killed_at"`
	// Others counts, by key, the base seeds on which something else failed, but never the named invariant.
	Others map[string]int `json:"others,omitempty"`
}

// name returns the name of the strategy for display.
func (s Score) name() string {
	if s.Strategy == "" {
		return "own"
	}
	return s.Strategy
}

// Caught returns the number of base seeds on which the named invariant failed.
func (s Score) Caught() int {
	n := 0
	for _, at := range s.KilledAt {
		if at > 0 {
			n++
		}
	}
	return n
}

// Median returns the number of schedules after which half of the base seeds had caught the mutant, or 0 if that
// never happened.
func (s Score) Median() int { return quantile(s.KilledAt, 50) }

// Percentile95 returns the number of schedules after which 19 of 20 base seeds had caught the mutant, or 0 if
// that never happened.
func (s Score) Percentile95() int { return quantile(s.KilledAt, 95) }

// quantile uses the nearest rank, so the result is always a measured number of schedules.
func quantile(schedules []int, percent int) int {
	if len(schedules) == 0 {
		return 0
	}
	sorted := slices.Clone(schedules)
	slices.SortFunc(sorted, compareSchedules)
	return sorted[(len(sorted)*percent+99)/100-1]
}

// compareSchedules compares numbers of schedules; 0, which means never, is the largest.
func compareSchedules(a, b int) int {
	switch {
	case a == b:
		return 0
	case a == 0:
		return 1
	case b == 0:
		return -1
	}
	return a - b
}

// minToGiveUp is the number of first base seeds that must find nothing before a strategy is abandoned for a mutant.
// After that many misses, the strategy cannot reach the required 19 of 20 seeds.
const minToGiveUp = 4

// shouldAbandon reports whether the strategy should be abandoned.
func (s Score) shouldAbandon() bool { return len(s.KilledAt) >= minToGiveUp && s.Caught() == 0 }

// String returns the median and 95th percentile, or the number of base seeds if nothing was found.
func (s Score) String() string {
	if s.Caught() == 0 {
		return fmt.Sprintf("%s on %d of %d", schedulesText(0, s.Schedules), len(s.KilledAt), len(s.KilledAt))
	}
	return schedulesText(s.Median(), s.Schedules) + " / " + schedulesText(s.Percentile95(), s.Schedules)
}

// schedulesText formats a number of schedules; 0 means more than the bound.
func schedulesText(at, bound int) string {
	if at == 0 {
		return "> " + thousands(bound)
	}
	return thousands(at)
}

// thousands formats 12345 as 12,345.
func thousands(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", thousands(n/1000), n%1000)
}
