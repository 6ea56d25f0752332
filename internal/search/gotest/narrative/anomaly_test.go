package narrative

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// An Anomaly lists operations of a workload that contradict each other, with the faults and messages around the
// earliest.
func TestAnAnomalyHasWhatHappensDuringItsEarliestOperation(t *testing.T) {
	const s = time.Second
	events := []trace.Event{
		{At: 0, Lane: "b", Kind: trace.Send, Text: "too early"},
		{At: 3 * s, Lane: "b", Kind: trace.Deliver, Text: "reset from a"},
		{At: 3 * s, Lane: "c", Kind: trace.Send, Text: "of another server"},
		{At: 4*s + time.Millisecond, Lane: "b", Kind: trace.Send, Text: "a retry"},
		{At: 5 * s, Lane: "b", Kind: trace.Send, Text: "too late"},
		{At: 2 * s, Lane: "a", Kind: trace.Fault, Text: "its connections break"},
	}
	involved := []records.Operation{
		{Name: "write 7", Server: "b", Began: s, Ended: 4 * s},
		{Name: "a read", Server: "c", Began: 5 * s, Ended: 6 * s, Succeeded: true},
	}
	var text strings.Builder
	anomalyOf(events, involved).Print(&text)
	require.Equal(t, `the operations involved, with the faults and messages around the earliest:
  1.000000s test: write 7 begins at b
  2.000000s a: its connections break
  3.000000s b: receives reset from a
  4.000000s test: write 7 fails at b
  4.001000s b: sends a retry
  5.000000s test: a read begins at c
  6.000000s test: a read succeeds at c
`, text.String())
	require.Empty(t, anomalyOf(events, nil))
	for range 100 {
		events = append(events, events[1])
	}
	require.Len(t, anomalyOf(events, involved), 6+2*maxAnomalyMessages)
}

func TestTheShortFormOfAnAnomalyHasOnlyLostMessages(t *testing.T) {
	a := Anomaly{{Kind: trace.Note}, {Kind: trace.Send}, {Kind: trace.Drop}, {Kind: trace.Deliver}, {Kind: trace.Fault}}
	require.Equal(t, Anomaly{a[0], a[2], a[4]}, a.Essential())
}
