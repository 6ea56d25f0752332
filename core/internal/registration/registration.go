package registration

import (
	"context"
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// NoGate is the code with which a manager refuses a worker because no gate responds to the manager. No other refusal
// of a registration or a heartbeat has it.
const NoGate = rpc.NotFound

// methodPing has no handler. The refusal of an unknown method shows that a process is alive, whatever its version.
const methodPing = "node.ping"

// Ping is the empty request of methodPing.
type Ping struct{}

// Fields implements wire.Message.
func (*Ping) Fields(*wire.Coder) {}

// IsAlive reports whether the result of a ping is a response from the pinged process, and not a network error.
func IsAlive(err error) bool {
	var refusal *rpc.RemoteError
	return err == nil || errors.As(err, &refusal)
}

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
		_, err := rpc.Call[Ping](ctx, p.Node, r.Caller(), core.Critical, methodPing, &Ping{})
		cancel()
		if !IsAlive(err) {
			r.Fail(rpc.Errorf(rpc.Busy, "it would replace another process, and has not responded to a ping"))
			return
		}
		admit()
	})
}
