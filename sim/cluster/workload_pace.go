package cluster

import (
	"math/rand/v2"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

const (
	// A workload without For lasts from minWorkloadTime to defaultWorkloadTime.
	minWorkloadTime     = defaultWorkloadTime / 8
	defaultWorkloadTime = 20 * time.Second

	// Clients align their requests to a common tick, control.Beat, plus a random jitter. jitters is the number of
	// possible bounds of the jitter: 125 µs, 500 µs, and so on to 32 ms. So some requests overlap, and others begin
	// right after a response.
	jitters   = 5
	minJitter = 125 * time.Microsecond
)

// drawLength returns how long the clients and the faults of this run last. Here and below, stopsAtWrongResponse is
// false only in replays of failure files from versions whose workloads had a fixed length and no common tick.
func (w *workload) drawLength() time.Duration {
	if !stopsAtWrongResponse {
		return w.longest
	}
	reply, err := w.c.host.Send(control.Request{Action: control.DrawLength, Min: w.shortest, Max: w.longest})
	if err != nil {
		w.c.t.Fatal(err)
	}
	return reply.Delayed // For DrawLength, this field has the drawn length.
}

// drawPause returns how long a client waits until its next request, which begins shortly after a tick of control.Beat.
func (c client) drawPause() time.Duration {
	if !stopsAtWrongResponse {
		return rand.N(c.maxPause)
	}
	jitter := rand.N(minJitter << (2 * rand.N(jitters)))
	return min(control.UntilBeat(sinceRunBegan())+rand.N(c.maxPause).Truncate(control.Beat)+jitter, c.maxPause)
}

// backOff waits for the next tick after an error, and returns the error. Without that wait, polling a cluster during
// one leader election would send more requests than all clients send in a short run.
func backOff(err error) error {
	if err != nil && stopsAtWrongResponse {
		time.Sleep(control.UntilBeat(sinceRunBegan() + pollInterval))
	}
	return err
}
