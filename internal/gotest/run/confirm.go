package run

import (
	"context"

	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Confirm is Try for a caller that must tell a run that has passed from a run without a verdict.
func (t Test) Confirm(ctx context.Context, choices explore.Choices) (_ *explore.Found, passed bool) {
	switch r, err := t.Run(ctx, Options{Chooser: choice.NewReplayer(choices, nil)}); {
	case err != nil, r.TimedOut:
		return nil, false
	case r.Failure != nil:
		return t.found(r, choices), false
	default:
		return nil, !r.SkipsAll() && !r.Throttled && !r.Records.Has(records.Unjudged)
	}
}
