package compare

import (
	"math"
	"strings"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
)

// alike returns copies of both results whose totals are comparable. If both results have measured totals, which leave
// out the warm-up, the copies use these. Otherwise they use the totals of the whole job.
func alike(a, b *results.Document) (_, _ *results.Document) {
	x, y := *a, *b
	if a.Measured == nil || b.Measured == nil {
		x.Measured, y.Measured = nil, nil
	}
	return x.AsMeasured(), y.AsMeasured()
}

// afterWarmUp drops the first points of a series, which may have warm-up requests, if measured totals are compared.
// SettledMS is the time from which the series has no such request, and StepMS the time between two points.
func afterWarmUp(d *results.Document, points []series.Point) []series.Point {
	if d.Measured == nil || d.Series.StepMS <= 0 {
		return points
	}
	return points[int(max(0, min(math.Ceil(d.Measured.SettledMS/d.Series.StepMS), float64(len(points))))):]
}

// Note returns a remark on which totals of d are compared with the other result, or "" if there is nothing to say.
// undecided means that the totals include a warm-up, which can hide any change.
func Note(d, other *results.Document) (note string, undecided bool) {
	switch {
	case d.HighestRate != nil && other.HighestRate != nil:
		return "", false
	case d.Measured == nil && d.WarmUpMS+other.WarmUpMS > 0:
		return "it has no totals without the warm-up, so the figures of both runs include it: run it again", true
	case d.Measured == nil:
		return "it has no measured totals, so all requests of both runs are compared", false
	case other.Measured == nil:
		return "", false
	}
	return strings.Join(d.MeasuredNotes(), " "), false
}
