package load_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core/load"
)

func TestWorkflowsThatShareAPlanHaveExactlyItsArrivals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := smallPlans().Draw(t, "plan")
		mix := weights().Draw(t, "weights")
		workflows, err := p.Mix(mix)
		require.NoError(t, err)
		sum := uint32(0)
		for _, w := range mix {
			sum += w
		}
		var union []time.Duration
		for i, w := range workflows {
			numbers := map[uint64]bool{}
			workers, err := w.Split([]uint32{1, 2})
			require.NoError(t, err)
			for _, part := range workers {
				require.NoError(t, part.Validate())
				all := arrivalTimes(part)
				require.True(t, slices.IsSorted(all))
				union = append(union, all...)
				for i := range part.Arrivals() {
					numbers[part.Number(i)] = true
				}
			}
			for n := range w.Arrivals() {
				require.Contains(t, numbers, n, "each workflow numbers its arrivals from 0")
			}
			require.Len(t, numbers, int(w.Arrivals()))
			half := p.Due(p.Duration / 2)
			require.InDelta(t, float64(half)*float64(mix[i])/float64(sum), float64(w.Due(p.Duration/2)), 6)
			part, whole := w.Weight()
			require.Equal(t, uint64(mix[i])*whole, part*uint64(sum))
		}
		slices.Sort(union)
		require.Equal(t, arrivalTimes(p), append([]time.Duration{}, union...))
	})
}

// With weights of 7 and 3, the arrivals interleave: one workflow does not get 7 in a row and the other then 3.
func TestWorkflowsThatShareAPlanTakeTurns(t *testing.T) {
	plan := load.Plan{Rate: load.PerSecond(10), Duration: time.Second}
	parts, err := plan.Mix([]uint32{7, 3})
	require.NoError(t, err)
	at := func(p load.Plan) (all []int64) {
		for _, d := range arrivalTimes(p) {
			all = append(all, d.Milliseconds()/100)
		}
		return all
	}
	require.Equal(t, []int64{0, 1, 2, 4, 5, 7, 8}, at(parts[0]))
	require.Equal(t, []int64{3, 6, 9}, at(parts[1]))
}

func TestWorkflowsShareUsersByWeight(t *testing.T) {
	crowd := load.WithUsers(load.Stage{From: 10, To: 10, For: time.Minute})
	crowd.Iterations = 2
	parts, err := crowd.Mix([]uint32{70, 20, 10})
	require.NoError(t, err)
	var users, arrivals []uint64
	for _, p := range parts {
		users, arrivals = append(users, p.Users()), append(arrivals, p.Arrivals())
	}
	require.Equal(t, []uint64{7, 2, 1}, users)
	require.Equal(t, []uint64{14, 4, 2}, arrivals)
	// A Crowd decides when the users start their iterations.
	turns := load.Assignment{Plan: parts[1], Target: load.Target{}}.Crowd()
	for n := range uint64(2) {
		require.Equal(t, n, turns.Take().Number, "each workflow numbers its iterations from 0")
	}
}
