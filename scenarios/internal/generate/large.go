package generate

import (
	"bytes"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// WithLargeData returns one or two workflows like w that have data files, up to the largest that a job may have.
func WithLargeData(r *check.Run, w protocol.WorkflowSpec) []protocol.WorkflowSpec {
	const rest = 1<<20 - 8<<10 // what the largest data file leaves of a job's 3 MiB
	size := check.Draw(r, "the data has", 20<<10, 200<<10, rest, rows.MaxPacked)
	all := []protocol.WorkflowSpec{withData(w, 'a', size)}
	if check.Draw(r, "a second workflow", false, false, true) {
		w.Name, w.After = "next", check.Draw(r, "it follows", nil, []string{w.Name})
		all = append(all, withData(w, 'b', check.Draw(r, "its data has", 20<<10, rest)))
	}
	return all
}

// WithSomeData returns w with a data file that is just too large to be sent inside the request that starts the
// workflow.
func WithSomeData(w protocol.WorkflowSpec) protocol.WorkflowSpec { return withData(w, 'a', 17<<10) }

func withData(w protocol.WorkflowSpec, content byte, size int) protocol.WorkflowSpec {
	w.Target.URL += "${user}"
	w.Target.Iteration = &load.Iteration{
		Rows: rows.Table{Columns: []string{"user"}, Count: 1500, Packed: bytes.Repeat([]byte{content}, size)},
	}
	return w
}
