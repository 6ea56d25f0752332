package gate

import (
	"math"

	"github.com/windtunnel/windtunnel/core"
)

// feed has the clients that follow a job, and their positions in its pushes. It is guarded by the job's lock.
type feed struct {
	// sendLimit is the last push that may be sent. A push must be in the ledger first, or a restarted gate could reuse
	// its number for another push.
	sendLimit     uint64
	subscriptions []*subscription
}

// subscription is the position of one client.
type subscription struct {
	client  core.Address
	signal  core.Signal
	rules   core.Rules // checks invariants in simulations; nil in production
	sent    uint64     // the last push number that the client has acknowledged
	epoch   uint64     // raised when the client subscribes again, so that a response to an earlier push is ignored
	dropped bool       // the gate has ended this subscription, to limit the number of idle subscriptions; see dropIdle
}

// allow lets the pushes up to a number be sent.
func (f *feed) allow(through uint64) {
	if through > f.sendLimit {
		f.sendLimit = through
		for _, s := range f.subscriptions {
			s.signal.Notify()
		}
	}
}

// delivered returns the last push that every client has.
func (f *feed) delivered() uint64 {
	last := uint64(math.MaxUint64)
	for _, s := range f.subscriptions {
		last = min(last, s.sent)
	}
	return last
}
