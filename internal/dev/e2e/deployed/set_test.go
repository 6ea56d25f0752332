package deployed

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The target of the load sees each change of the rate, even if the gate loses its power right after it has confirmed
// the change.
func TestTheRateOfAJobIsChanged(t *testing.T) {
	f := newFleet(t)
	f.startGate("gate", "--data", "/data")
	f.startDatacenters("dc-a", "dc-b")
	text := strings.Replace(steadyJob(40*time.Second, "dc-a", "dc-b"), "url: /", `url: "/${counter}"`, 1)
	job := f.run(text + lenientThresholds).awaitLoad()
	id := job.awaitJobID()
	for _, c := range []struct {
		flag string
		rate float64
	}{{"--rate=100/s", 100}, {"--pause", 0}, {"--resume", 100}, {"--rate=10/s", 10}} {
		f.launch("set", id, c.flag).requireExit(0)
		restarted(powerOff)(f.nodes["gate"]) // cuts the gate's power, and starts it again
		time.Sleep(6 * time.Second)
		before := f.target.total()
		time.Sleep(2 * time.Second)
		require.InDelta(t, 2*c.rate, f.target.total()-before, c.rate/10, c.flag)
	}
	r := job.result(exitComplete, "COMPLETED")
	require.Len(t, r.Changes, 4)
	require.Equal(t, r.Planned, r.Requests)
	require.Equal(t, r.Requests, f.target.total())
	require.Len(t, f.target.counts(), int(r.Requests), "no number is used twice")
}
