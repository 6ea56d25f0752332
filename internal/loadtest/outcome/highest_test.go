package outcome

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
)

// The summary of a search for the highest rate (windtunnel run --find-rate) begins with the rate that it has found.
func TestASearchStatesItsResultFirst(t *testing.T) {
	high, ms := 207.0, 21.5
	steps := []results.RateStep{
		{Rate: 320, Answered: 200, P99: &high, Result: results.StepExceeds},
		{Rate: 10, P99: &ms, Result: results.StepHolds},
	}
	for _, c := range []struct {
		found results.HighestRate
		want  string
		code  int
	}{
		{
			results.HighestRate{Rate: 200, Low: 195, High: &high, Limit: results.LimitTarget, Steps: steps},
			"shop: 200/s is the highest rate that holds (95 % interval: 195/s to 207/s)\n", exitcode.OK,
		},
		{
			results.HighestRate{High: &high, Limit: results.LimitTarget},
			"shop: no rate holds: not even 207/s does\n", exitcode.Failed,
		},
		{
			results.HighestRate{Rate: 20_000, Limit: results.LimitGenerator, Unit: "iterations"},
			"shop: 20000 iterations/s holds, and perhaps more: the load generator is the limit\n", exitcode.Unreliable,
		},
		{
			results.HighestRate{Limit: results.LimitGenerator},
			"shop: no rate could be measured: the load generator was late in each step\n", exitcode.Unreliable,
		},
		{
			results.HighestRate{High: &high, Limit: results.LimitUnconfirmed},
			"shop: no verdict: 207/s holds in short steps, but not in a long one", exitcode.Unreliable,
		},
		{
			results.HighestRate{Limit: results.LimitUnconfirmed},
			"shop: no verdict: the load generator was late in the long step", exitcode.Unreliable,
		},
		{
			results.HighestRate{Rate: 200, Limit: results.LimitStopped},
			"shop: 200/s holds, and perhaps more: the search ended before a higher rate failed\n", exitcode.Incomplete,
		},
	} {
		e := Ending{Result: &protocol.JobResult{Name: "shop", State: protocol.JobCompleted}, Highest: &c.found}
		text := e.printed(false)
		require.Equal(t, c.want, text[:min(len(text), len(c.want))])
		require.Equal(t, c.code, e.ExitCode())
		require.Equal(t, &c.found, e.Document().HighestRate)
		e.Interrupted = true
		require.Equal(t, exitcode.Cancelled, e.ExitCode())
	}
}
