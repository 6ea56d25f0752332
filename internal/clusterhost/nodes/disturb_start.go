package nodes

import (
	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// firstStartLabel is the label of the choice whether the faults of a workload begin before its first request.
const firstStartLabel = "workload/first start"

// disturbStart begins the faults of a workload in one run of two. By default it does not.
func (c *cluster) disturbStart(r control.Request) (control.Reply, error) {
	if c.choose(choice.Config, firstStartLabel, 2) == 0 {
		return control.Reply{Absent: true}, nil
	}
	if err := c.disturbNodes(r); err != nil {
		return control.Reply{}, err
	}
	c.supervisor = supervisor{until: never}
	return control.Reply{}, nil
}

// A supervisor restarts the programs that exit in a run whose faults have disturbed their first start. Many programs
// give up if they cannot reach a peer then. It covers the processes that began before the faults ended, so a program
// that cannot start at all still fails the run.
type supervisor struct {
	restartPolicy
	until int64 // until is when the faults ended: never while they last, and 0 in other runs.
}

// covers reports whether a process that began at a moment is restarted if it exits.
func (s *supervisor) covers(began int64) bool { return began <= s.until }

// faultsEnd notes the end of the faults, and resets the backoff.
func (s *supervisor) faultsEnd(now int64) { *s = supervisor{until: min(s.until, now)} }
