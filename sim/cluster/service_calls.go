package cluster

import (
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/db/standin"
)

// standIns returns the nodes whose calls are compared. Only the groups of windtunnel races have any.
func (c *Cluster) standIns() (hosts, ignored []string) {
	if group, ok := c.t.(equivalence.Reporter); ok {
		return group.StandIns()
	}
	return nil, nil
}

func (c *Cluster) forgetCalls() {
	hosts, _ := c.standIns()
	for _, host := range hosts {
		c.do(control.Request{Action: control.ForgetCalls, Node: host})
	}
}

// readCalls adds a table for each stand-in to a state, with its calls since forgetCalls.
func (c *Cluster) readCalls(state *equivalence.State) {
	hosts, ignored := c.standIns()
	for _, host := range hosts {
		reply, filter := c.do(control.Request{Action: control.Calls, Node: host}), newNameFilter(ignored)
		table, complete := standin.Table(reply.Streams, func(path string) bool { return filter.matches(host + path) })
		state.Tables[host+standin.TableSuffix] = table
		if !complete || reply.Absent {
			records.Uncompared.Send(host, "")
		}
	}
}
