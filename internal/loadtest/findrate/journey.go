package findrate

import (
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// LongerJourney returns the time from the first to the last request of the step's iterations, with a margin, if the
// warm-up was clearly shorter than that time. The target has then not received all requests at the step's rate, so a
// pass of the step proves nothing. Otherwise LongerJourney returns 0.
func (t *Taken) LongerJourney() time.Duration {
	var longest time.Duration
	for _, total := range t.Ending.Measured().Totals() {
		if total.Tally.HasIterations() {
			requests := total.Tally.InRequests()
			longest = max(longest, total.Tally.Measures.Service.Quantile(0.9)-requests.Measures.Service.Mean())
		}
	}
	if longest <= t.WarmUp+negligible+time.Duration(2*stats.RelativeError*float64(longest)) {
		return 0
	}
	return (longest + longest/10).Round(100 * time.Millisecond)
}

// measuredIn returns what some windows have counted.
func measuredIn(windows []stats.Window) *series.Measured {
	var totals measured.Totals
	for i := range windows {
		for _, p := range windows[i].Parts {
			totals.Parts = append(totals.Parts,
				measured.Part{Datacenter: p.Datacenter, Workflow: p.Workflow, Tally: p.Tally})
		}
	}
	return series.MeasuredBy(&totals)
}
