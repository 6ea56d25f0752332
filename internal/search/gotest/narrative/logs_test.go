package narrative

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/sim/trace"
)

func TestReportsHaveTheLastOutputOfEachNode(t *testing.T) {
	var events []trace.Event
	for second := range 10 {
		for _, node := range []string{"b", "a", "ended"} {
			at := time.Duration(second) * time.Second
			events = append(events, trace.Event{At: at, Lane: node, Kind: trace.Log, Text: strconv.Itoa(second)})
		}
	}
	log := logOf(events)
	require.Contains(t, string(log.Bytes()), "\n    9.000000 ended: 9\n")
	tail := log.tail(7*time.Second, "ended")
	require.Len(t, tail, 2*maxTailLines)
	require.Equal(t, Log{{"a", 3 * time.Second, "3"}, {"b", 7 * time.Second, "7"}}, Log{tail[0], tail[len(tail)-1]})
}
