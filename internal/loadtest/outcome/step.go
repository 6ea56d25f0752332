package outcome

import (
	"time"

	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// JudgeStep judges a step of a search for the highest rate by the range of a figure. A request that was sent more than
// tolerance late shows a stall of the load generator.
func JudgeStep(c *threshold.Condition, measured *series.Measured, tolerance time.Duration) results.Threshold {
	f := recent(c.Of, measured, 0)
	return f.judgeSoFar(c, &threshold.Set{SendLagP99: tolerance})
}
