package nodes

import (
	"os"

	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Debugger is called before each process of a node starts, and returns nil if the process is to run as usual. Otherwise
// the process waits before its first goroutine runs, until attach has attached a debugger to it or has returned. When
// the process ends, the run waits until attach has returned.
type Debugger func(node string) (attach func(pid int))

// prepare changes the run of a process that is to be debugged. It replaces run.Started, so the watchdog, which ends
// processes that hang, does not learn of that process.
func (d Debugger) prepare(node string, m memory, run *overlay.Run) {
	if d == nil {
		return
	}
	attach := d(node)
	if attach == nil {
		return
	}
	// This tells the process, through their shared memory, to wait for a debugger that descends from this process.
	m.Value.Debugger = uint64(os.Getpid())
	run.Started = func(process *os.Process) {
		attach(process.Pid)
		m.Value.Debugger = 0
	}
}
