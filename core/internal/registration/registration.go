package registration

import (
	"context"
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// NoGate is the code with which a manager refuses a worker because no gate responds to the manager. No other refusal
// of a registration or a heartbeat has it. Older workers treat it like any refusal, and go to another manager.
const NoGate = rpc.NotFound

// methodPing has no handler. The refusal of an unknown method shows that a process is alive, whatever its version.
const methodPing = "node.ping"

// Pinger checks that the senders of registrations are still alive.
type Pinger struct {
	Env     core.Env
	Node    *rpc.Node // its bound on calls in flight also bounds the pings
	Timeout time.Duration
}

// IfAlive starts a task that pings the caller of r, and calls admit if the caller responds. Otherwise r fails with
// rpc.Busy, so that a caller that is alive after all registers again.
func (p Pinger) IfAlive(ctx context.Context, r rpc.Responder, admit func()) {
	p.Env.Go("ping", func() {
		ctx, cancel := rpc.WithTimeout(p.Env, ctx, p.Timeout)
		_, err := p.Node.Call(ctx, r.Caller(), core.Critical, methodPing, nil)
		cancel()
		var refusal *rpc.RemoteError
		if err != nil && !errors.As(err, &refusal) {
			r.Fail(rpc.Errorf(rpc.Busy, "it would replace another process, and has not responded to a ping"))
			return
		}
		admit()
	})
}
