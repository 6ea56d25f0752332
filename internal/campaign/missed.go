package campaign

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
)

//go:generate go test . -run=TestDifficultiesAreThoseOfTheScore -write

// measured is a mutant whose difficulty is known.
type measured struct {
	scenario, mutant string // of testdata/mutants
	schedules        int    // until it was caught: the median
}

// How difficulties.go was measured: it has the column of this strategy of testdata/mutants/SCORE.md.
const (
	measuredStrategy = "random"
	measuredBases    = 20
)

// listedAbove is the probability above which a scenario has its own line; the others are counted.
const listedAbove = 0.001

// Missed estimates, for each scenario without a failure, the probability that its runs missed a bug as hard to find as
// the median of the scenario's mutants. The highest probability comes first. The result is empty for other strategies
// than random, and if no scenario had enough runs.
func Missed(r Result) []string {
	items := missedItems(r)
	if len(items) == 0 {
		return nil
	}
	lines := []string{missedIntroduction}
	for _, item := range items {
		lines = append(lines, "  "+item)
	}
	return append(lines, missedAssumption())
}

const missedIntroduction = "Probability, at most, that these runs missed a bug of medium difficulty (the median of " +
	"the known bugs in testdata/mutants):"

func missedAssumption() string {
	return fmt.Sprintf("This assumes that each run finds the bug independently and with the same probability. "+
		"The difficulty of a known bug is its median over %d base seeds.", measuredBases)
}

// missedItems returns the probability for each scenario, and one for all that are negligible.
func missedItems(r Result) []string {
	var items []string
	bounds := estimates(r)
	for i, m := range bounds {
		if i > 0 && m.below <= listedAbove {
			return append(items, fmt.Sprintf("%v in the other %d scenarios", listedAbove, len(bounds)-i))
		}
		items = append(items, fmt.Sprintf("%s in %s: %d runs; the median of %d known bugs takes %d",
			probability(m.below), m.scenario, m.runs, m.known, m.median))
	}
	return items
}

// estimates returns the bounds for all scenarios that have one, the highest first.
func estimates(r Result) []missed {
	if r.Strategy != measuredStrategy {
		return nil
	}
	var bounds []missed
	for _, s := range r.Scenarios {
		if len(s.Failures) > 0 || s.Diverged != nil || len(s.Unknown) > 0 {
			continue
		}
		if m, ok := missedOf(s.Scenario, s.Runs); ok {
			bounds = append(bounds, m)
		}
	}
	slices.SortStableFunc(bounds, func(a, b missed) int { return cmp.Compare(b.below, a.below) })
	return bounds
}

func probability(p float64) string { return strconv.FormatFloat(p, 'g', 2, 64) }

// missed is a bound on the probability that a scenario's runs missed a bug.
type missed struct {
	scenario            string
	runs, median, known int
	below               float64
}

func missedOf(scenario string, runs int) (m missed, ok bool) {
	median, known := difficulty(scenario)
	if known == 0 {
		return m, false
	}
	below, ok := missedBelow(runs, median)
	return missed{scenario, runs, median, known, below}, ok
}

// difficulty returns the number of a scenario's mutants and their median difficulty: the harder one of the
// middle two if the number is even.
func difficulty(scenario string) (median, of int) {
	var all []int
	for _, m := range difficulties {
		if m.scenario == scenario {
			all = append(all, m.schedules)
		}
	}
	if len(all) == 0 {
		return 0, 0
	}
	slices.Sort(all)
	return all[len(all)/2], len(all)
}

// minMissed is the smallest probability that is reported: the model is not more precise.
const minMissed = 1e-9

// missedBelow returns a bound, rounded up to two digits, on the probability that this number of runs misses a bug
// which half of all campaigns find within median runs. One run misses it with probability 2^(-1/median). ok is
// false if the bound would be 1.
func missedBelow(runs, median int) (bound float64, ok bool) {
	missed := math.Exp2(-float64(runs) / float64(median))
	if missed < minMissed {
		return minMissed, true
	}
	scale := math.Pow(10, math.Ceil(-math.Log10(missed))+1)
	above := (math.Floor(missed*scale) + 1) / scale
	return above, above < 1
}
