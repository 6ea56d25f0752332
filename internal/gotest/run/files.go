package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// startRestoring runs a process, and undoes what it has written into the source tree. The process runs again, alone,
// if it may have seen the files of another.
func (t Test) startRestoring(ctx context.Context, p overlay.Run, o Options) (r Result, err error) {
	tree := t.SourceTree
	if o.task != nil { // The run that waits for the task may have the package to itself.
		tree = nil
	}
	process := func() (_ records.Log, wasStopped bool) {
		r, err = t.harness().Start(ctx, t, p, o)
		return r.Records, err != nil || r.TimedOut || r.Spinning || r.Exhausted || r.Records.Deadlocked
	}
	// Nodes have used up the choices of the run, and a debugger has a user.
	if tree.Run(t.Package, process) && err == nil && !r.TimedOut && !r.OwnCluster && t.With == nil &&
		o.prepare == nil {
		tree.Run(t.Package, process)
	}
	return r, err
}
