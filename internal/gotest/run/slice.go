package run

import (
	"context"

	"github.com/windtunnel/windtunnel/sim/overlay"
)

// canPreempt reports whether a run that is stopped can be made again later. An inexact test may not hang twice, and
// the nodes of a run compute results that other runs share.
func (t Test) canPreempt() bool { return !t.Inexact && !t.Cluster && t.With == nil }

// startInSlice starts a process of a run, and stops it if it exceeds Options.slice. Only the first process has that
// limit: the later ones are control runs of a failure, which must not be lost.
func (t Test) startInSlice(ctx context.Context, p overlay.Run, o Options) (Result, error) {
	if o.slice == nil || *o.slice == 0 || !t.canPreempt() {
		return t.harness().Start(ctx, t, p, o)
	}
	limited, cancel := context.WithTimeout(ctx, *o.slice)
	defer cancel()
	*o.slice = 0
	r, err := t.harness().Start(limited, t, p, o)
	r.Preempted = err != nil && limited.Err() != nil && ctx.Err() == nil
	return r, err
}
