package worker

import (
	"errors"
	"strings"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// managers are the managers of the worker's datacenter, one of which leads. The heartbeat task looks for the leader;
// other tasks send to the manager that the heartbeat task found last.
type managers struct {
	all   []core.Address // at least one
	index atomic.Uint32  // index of the current manager, modulo len(all)
}

func (m *managers) current() core.Address { return m.all[int(m.index.Load())%len(m.all)] }

func (m *managers) next() { m.index.Add(1) }

// describe returns the addresses of all managers, for the log.
func (m *managers) describe() core.Address {
	names := make([]string, len(m.all))
	for i, address := range m.all {
		names[i] = string(address)
	}
	return core.Address(strings.Join(names, " or "))
}

// errOutdated means that a previous leader has responded, which does not know yet that another manager has replaced it.
var errOutdated = errors.New("another manager leads by now")

// isOutdated reports whether the reply comes from an earlier leader than the previous reply did.
func (c *connection) isOutdated(reply *protocol.ManagerReply) bool {
	return reply.GateBoot == c.gateBoot && reply.Term < c.term
}
