package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// startEndingLivelock makes a run that ends early if its servers are in a livelock. They may only be busy for a while,
// so a control run continues to the end of the test. It replaces the run unless it fails in that livelock. Such a
// control can take a minute, so one that confirms a livelock is enough for a test.
func (t Test) startEndingLivelock(ctx context.Context, run nodes.Run) (overlay.Result, error) {
	var inLivelock bool
	run.EndsLivelock, run.InLivelock = true, &inLivelock
	ended, err := run.Start(ctx)
	isDebugged := run.Debugger != nil || run.Test.Prepare != nil // A debugger starts only once.
	if err != nil || !inLivelock || isDebugged || t.hasLivelock != nil && t.hasLivelock.Load() {
		return ended, err
	}
	run.EndsLivelock = false
	control, err := run.Start(ctx)
	if err != nil || control.Passed || !inLivelock {
		return control, err
	}
	if t.hasLivelock != nil {
		t.hasLivelock.Store(true)
	}
	return ended, nil
}
