package worker

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// The largest possible entry must fit the byte limits maxEntry, maxSteps and maxFailures, by which a worker fills its
// reports. Otherwise a report could be too large for the network, which would refuse it every time.
func TestNoEntryIsLargerThanReportsAllowFor(t *testing.T) {
	entry := stats.Entry{Stream: streamOf(strings.Repeat("j", 64), 1)}
	var sketch stats.Sketch
	for d := time.Duration(1); d > 0 && d < 1<<62; d += d/100 + 1 {
		sketch.Add(d)
	}
	for range 34 { // doubles the counts, to more than 17 billion requests in each bin
		same := sketch
		require.True(t, sketch.Merge(&same))
	}
	phases := stats.PhaseTimes{Lookup: sketch, Connect: sketch, TLS: sketch, FirstByte: sketch, Transfer: sketch}
	entry.Measures = stats.Measures{Latency: sketch, Service: sketch, SendLag: sketch, Phases: &phases}
	for i := range stats.MaxCauses + 2 {
		entry.Causes = append(entry.Causes, stats.Cause{
			Outcome: stats.Failed, Count: 1 << 34, Name: strconv.Itoa(i) + strings.Repeat("n", stats.MaxCauseName-2),
			Example: strings.Repeat("x", stats.MaxCauseExample),
		})
	}
	size := len(wire.Marshal(&entry))
	require.Greater(t, size, maxEntry/2, "the test's entry must come close to the limit")
	require.Less(t, size, maxEntry)

	step := stats.Step{Service: sketch, Causes: entry.Causes[:stats.MaxStepCauses+1]}
	for i := range step.Causes {
		step.Causes[i].Example = strings.Repeat("x", stats.MaxStepExample)
	}
	for range stats.MaxSteps + 1 {
		step.Name = strings.Repeat("s", stats.MaxStepName)
		entry.Steps = append(entry.Steps, step)
	}
	entry.Requests = &stats.Requests{Measures: entry.Measures, Causes: entry.Causes, Active: sketch}
	require.Less(t, len(wire.Marshal(&entry))-size, maxSteps)

	entry.Steps, entry.Requests = nil, nil
	long := stats.Content{Body: strings.Repeat("b", 1<<20), Headers: []string{strings.Repeat("h", 1<<20), "more: "}}
	for i := range 100 {
		entry.Failures.Merge(stats.Failures{{
			Step:     strconv.Itoa(i),
			Exchange: stats.Exchange{URL: strings.Repeat("u", 1<<20), Request: long, Answer: long},
		}})
	}
	require.Greater(t, len(wire.Marshal(&entry))-size, maxFailures/2, "the failures must come close to the limit")
	require.Less(t, len(wire.Marshal(&entry))-size, maxFailures)
}
