package recheck

import (
	"math"

	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
)

const (
	// minRuns is the minimum number of runs that check a fix, even if the test failed in every run before the fix.
	minRuns = 100
	// maxRuns bounds the numbers of runs, so that they fit into an int.
	maxRuns = math.MaxInt32
)

// Standard says what it takes to call a bug fixed.
type Standard struct {
	Confidence float64 // in percent, above 0 and below 100
	Rarer      float64 // The runs must also rule out a bug that has become this many times rarer. It is at least 1.
}

// runsToExclude returns after how many clean runs a bug that is as frequent as before is ruled out.
//
// The measured rate, k failures in n runs, is itself uncertain, so this compares two samples. If the rate is unchanged,
// each of the k failures falls into the n earlier runs, and not into the N new runs, with the probability n/(n+N). The
// probability that all k failures do so is (n/(n+N))^k, which must be below 1 minus the confidence.
func (s Standard) runsToExclude(before settings.Rate) float64 {
	risk := 1 - s.Confidence/100
	return float64(before.Runs) * (math.Pow(risk, -1/float64(before.Failed)) - 1)
}

// needed returns the number of clean runs that show a fix. The rate must be known.
func (s Standard) needed(before settings.Rate) int {
	return int(min(max(math.Ceil(s.Rarer*s.runsToExclude(before)), minRuns), maxRuns))
}

// provenFactor returns the factor by which the bug must at least have become rarer, given a number of passing runs.
// Below 1, the runs are too few to show any improvement.
func (s Standard) provenFactor(before settings.Rate, clean int) float64 {
	return float64(clean) / s.runsToExclude(before)
}
