package dbstate

import (
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/db/standin"
)

// ForgetCalls leaves the calls that the stand-ins have had so far out of later states.
func (r *Reader) ForgetCalls() {
	for _, s := range r.Service.StandIns {
		r.host.Do(control.Request{Action: control.ForgetCalls, Node: s.Node})
	}
}

// readCalls adds a table for each stand-in to a state.
func (r *Reader) readCalls(state *equivalence.State) {
	for _, s := range r.Service.StandIns {
		reply, filter := r.host.Do(control.Request{Action: control.Calls, Node: s.Node}), newNameFilter(s.Ignored)
		table, complete := standin.Table(reply.Streams, func(path string) bool { return filter.matches(s.Node + path) })
		state.Tables[s.Node+standin.TableSuffix] = table
		if !complete || reply.Absent {
			records.Uncompared.Send(s.Node, "")
		}
	}
}
