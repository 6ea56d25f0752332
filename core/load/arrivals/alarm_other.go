//go:build !linux || windtunnel_portable

package arrivals

import (
	"context"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// minSleep is the minimum sleep of the pacer, the task that starts requests on time.
const minSleep = 500 * time.Microsecond

// alarm wakes the pacer.
type alarm struct{ env core.Env }

func newAlarm(_ context.Context, env core.Env) *alarm { return &alarm{env} }

// wait returns after d, or when ctx ends.
func (a *alarm) wait(ctx context.Context, d time.Duration) { _ = a.env.Sleep(ctx, max(d, minSleep)) }

func (*alarm) close() {}
