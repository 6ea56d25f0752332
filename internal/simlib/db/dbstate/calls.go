package dbstate

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/abi/records"
	"github.com/windtunnel/windtunnel/internal/simlib/db/equivalence"
	"github.com/windtunnel/windtunnel/internal/simlib/db/standin"
)

// ForgetCalls excludes the calls that the stand-ins (fakes of external hosts) have received so far from all states that
// are read later.
func (r *Reader) ForgetCalls() {
	for _, s := range r.Service.StandIns {
		r.host.Do(control.Request{Action: control.ForgetCalls, Node: s.Node})
		if s.HasMailbox {
			r.accessMailbox(s, control.WriteFile)
		}
	}
}

// readCalls adds to a state a table for each stand-in, with the requests that the stand-in has received.
func (r *Reader) readCalls(state *equivalence.State) {
	for _, s := range r.Service.StandIns {
		reply, filter := r.host.Do(control.Request{Action: control.Calls, Node: s.Node}), newNameFilter(s.Ignored)
		received := standin.Received{Streams: reply.Streams, Decrypts: s.HasMailbox}
		if s.HasMailbox {
			received.Mailbox = r.accessMailbox(s, control.ReadFile)
		}
		table, complete := standin.Table(received, func(path string) bool { return filter.matches(s.Node + path) })
		state.Tables[s.Node+standin.TableSuffix] = table
		if len(table.Rows) > 0 && !slices.Contains(r.called, s.Node) {
			r.called = append(r.called, s.Node)
			records.Compared.Send(s.Node, "") // reports that there were calls to compare
		}
		if !complete || reply.Absent { // Absent: the stand-in has received more bytes than the host keeps
			records.Uncompared.Send(s.Node, "")
		}
	}
}

// accessMailbox reads or empties the mailbox of a stand-in, which is the file standin.MailboxFile on its node.
func (r *Reader) accessMailbox(s Server, action control.Action) []byte {
	file := control.Disk{Name: standin.MailboxFile}
	return r.host.Do(control.Request{Action: action, Node: s.Node, Disk: file}).Output
}
