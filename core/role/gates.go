package role

import (
	"errors"
	"strings"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Gates is a list of gates, of which one leads. It remembers which gate responded last. It is safe for concurrent use.
type Gates struct {
	list    []core.Address
	current atomic.Uint32
}

// NewGates returns the list of the gates in addresses, which are separated by commas.
func NewGates(addresses core.Address) *Gates {
	g := &Gates{}
	for address := range strings.SplitSeq(string(addresses), ",") {
		g.list = append(g.list, core.Address(strings.TrimSpace(address)))
	}
	return g
}

// Len returns the number of gates.
func (g *Gates) Len() int { return len(g.list) }

// Current returns the gate to call.
func (g *Gates) Current() core.Address { return g.list[g.current.Load()] }

// Called records the result of a call to a gate. If that gate did not respond, or is a standby, the next gate becomes
// the current gate, and Called returns true.
func (g *Gates) Called(gate core.Address, err error) (moved bool) {
	var answer *rpc.RemoteError
	if err == nil || len(g.list) == 1 || errors.As(err, &answer) && answer.Code != rpc.StandBy {
		return false
	}
	at := g.current.Load()
	if g.list[at] == gate { // otherwise another call has already moved on to the next gate
		g.current.CompareAndSwap(at, (at+1)%uint32(len(g.list)))
	}
	return true
}
