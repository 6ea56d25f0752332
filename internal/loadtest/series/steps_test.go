package series

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
)

func TestStepsOfSeveralWorkflowsAreAllMeasured(t *testing.T) {
	w := stats.Window{K: first, Revision: 1, Parts: []stats.Part{{Workflow: "a"}, {Workflow: "b"}}}
	for i := range stats.MaxSteps {
		w.Parts[0].Tally.Step(strconv.Itoa(i), stats.Sample{})
		w.Parts[1].Tally.Step(strconv.Itoa(2*i), stats.Sample{})
	}
	r := New(Config{Window: time.Second})
	r.Callbacks().Windows([]stats.Window{w})
	counts := map[string]uint64{}
	for _, s := range r.Measured().Of("", "").Steps {
		counts[s.Name] = s.Counts.OK
	}
	require.Len(t, counts, stats.MaxSteps*3/2)
	require.EqualValues(t, 2, counts["0"])
}
