package run

import (
	"fmt"

	"github.com/windtunnel/windtunnel/internal/abi/records"
)

// PollingWarnings names the loop of a node that has made the run slow. It returns at most one line, because the nodes
// of a cluster usually run the same program.
func (r Result) PollingWarnings() []string {
	e, ok := r.Records.First(records.Polling)
	if !ok {
		return nil
	}
	return []string{fmt.Sprintf("node %s runs for long without waiting, at %s: if that loop polls, let it sleep for "+
		"a few milliseconds, so that virtual time can jump", e.Name, e.Text)}
}
