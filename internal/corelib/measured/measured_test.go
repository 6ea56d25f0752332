package measured

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/stats"
)

// entry returns an entry with one successful request of a datacenter. The request has ended in window k, or up to span
// windows before.
func entry(datacenter string, k int64, span uint32) *stats.Entry {
	e := &stats.Entry{Stream: stats.Stream{Datacenter: datacenter, Workflow: "wf"}, K: k, Span: span}
	e.Delta.OK = 1
	e.Measures.Latency.Add(time.Millisecond)
	return e
}

// The warm-up covers three windows, beginning with the earliest window of any datacenter. An entry is "merged" if it
// spans several windows. In the cases with "an earlier start", datacenter b reports a window before the first window of
// a, which moves the warm-up. That report is "too late" if the window that leaves the warm-up was already dropped.
func TestTheWarmUpCountsFromTheFirstWindow(t *testing.T) {
	type list = []*stats.Entry
	for name, c := range map[string]struct {
		entries  []*stats.Entry
		measured uint64 // the number of requests that count, because they are after the warm-up
		inexact  bool   // whether the warm-up cannot be separated exactly
	}{
		"in order":                   {list{entry("a", 10, 0), entry("a", 12, 0), entry("a", 13, 0)}, 1, false},
		"very late":                  {list{entry("a", 10, 0), entry("a", 900, 0), entry("b", 13, 0)}, 2, false},
		"merged after the warm-up":   {list{entry("a", 10, 0), entry("a", 20, 7)}, 1, false},
		"merged across its end":      {list{entry("a", 10, 0), entry("a", 20, 8)}, 0, true},
		"an earlier start, in time":  {list{entry("a", 10, 0), entry("b", 9, 0), entry("a", 12, 0)}, 1, false},
		"an earlier start, too late": {list{entry("a", 10, 0), entry("a", 12, 0), entry("b", 9, 0)}, 0, true},
	} {
		totals, measured := (&Totals{WarmUp: 2500 * time.Millisecond, Window: time.Second}).With(c.entries), uint64(0)
		for i := range totals.Parts {
			measured += totals.Parts[i].Tally.Counts.OK
		}
		require.Equal(t, c.measured, measured, name)
		require.Equal(t, c.inexact, totals.Inexact, name)
	}
}

func TestEarlierTotalsDoNotChange(t *testing.T) {
	before := (&Totals{Window: time.Second}).With([]*stats.Entry{entry("a", 10, 0)})
	after := before.With([]*stats.Entry{entry("a", 14, 0)})
	require.EqualValues(t, 1, before.Parts[0].Tally.Measures.Latency.Count())
	require.EqualValues(t, 2, after.Parts[0].Tally.Measures.Latency.Count())
	require.Equal(t, 4*time.Second, after.Span())
	require.Zero(t, (&Totals{}).Span())
}
