package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// startEndingLivelock makes a run that ends early if its servers seem to be in a livelock. The servers may only be busy
// for a while, so the run is then repeated to the end of the test. The repetition replaces the run, unless it also
// fails in the livelock. A repetition can take a minute, so a test gets no further repetitions once a livelock is
// confirmed.
func (t Test) startEndingLivelock(ctx context.Context, run nodes.Run) (overlay.Result, error) {
	var inLivelock bool
	// View.Temporary is set if the run works in the user's own folders. It must then not end early, so that it can
	// clean up.
	run.EndsLivelock, run.InLivelock = run.Test.View.Temporary == "", &inLivelock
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
