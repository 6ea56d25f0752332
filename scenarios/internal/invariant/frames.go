package invariant

import (
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
)

// frame is what invariants read of a message of package rpc.
type frame struct {
	kind, id     uint64
	method, body []byte
}

// The kinds of frames that respond to a request.
const replyFrame, refusalFrame = 2, 3

// Fields implements wire.Message.
func (f *frame) Fields(c *wire.Coder) {
	c.Uint64(1, &f.kind)
	c.Fixed64(2, &f.id)
	c.Bytes(4, &f.method)
	c.Bytes(7, &f.body)
}

// frameChecker is an invariant that also checks messages.
type frameChecker interface {
	Name() string
	checkFrame(e sim.Exchange, f *frame) error
}

// watchFrames passes the messages of a World to the invariants that check them.
func (a *Audit) watchFrames(checkers []frameChecker) {
	f := new(frame)
	a.World.ObserveMessages(func(e sim.Exchange) {
		if e.Node[0] != 'm' && (e.Node[0] != 'g' || e.Received) {
			return // only what gates send, and what managers exchange
		}
		*f = frame{}
		if wire.Unmarshal(e.Message.Body, f) != nil {
			return
		}
		for _, c := range checkers {
			if err := c.checkFrame(e, f); err != nil {
				a.Run.Unreachable(c.Name(), "%v", err)
			}
		}
	})
}
