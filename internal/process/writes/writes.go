// Package writes has the rule for the files that the processes of one run may change, and the record of what they have
// tried. On Linux, package firewall enforces the rule on their system calls. Elsewhere the guard does: a check that the
// overlay adds to the standard library.
//
// The rule is a list of zones (folders that a run may or may not change), which package sourcetree chooses. The record,
// rather than the result of the test, decides how a run is judged: a test may ignore the error of a refused write, or
// may fail only because of it.
//
//simvet:outside it describes real processes
package writes

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// maxChanged is the number of changed paths that a monitor lists.
const maxChanged = 100_000

// Unreadable is the Record.Refused of a process whose memory or descriptors the firewall may not read.
const Unreadable = "a file whose name cannot be read"

// A Monitor collects the Record of a run. It is safe for concurrent use. A nil Monitor allows every change.
type Monitor struct {
	Zones shm.Zones // the folders, classified by whether the run may change them; it may also change its own TMPDIR
	// Copyable has the closed (write-protected) folders that could be given to the run as a private copy, in another
	// process. A hard link to one of their files is refused. A hard link to any other closed file fails as if it
	// crossed file systems; see Record.Declined.
	Copyable []string
	// RestartsCalls asks the firewall to restart the calls that a signal interrupts while they wait for its decision.
	// That needs ptrace, so it is only for a test that has failed with Record.WasInterrupted.
	RestartsCalls bool

	mu        sync.Mutex // guards the fields below
	changed   map[string]bool
	record    Record // without Changed
	atRefusal []func()
}

// A Record says what the processes of a run have tried to change. Its paths are absolute, and have slashes.
type Record struct {
	Changed      []string // the paths in the run's private copy of the source tree
	IsIncomplete bool     // other paths of the copy may have changed, too

	IsRefused bool
	// Refused is the first path whose change was refused. It is empty if the overlay's guard has ended the run before
	// an action whose changes the guard cannot see, such as the start of a child process.
	Refused string
	// Child is the name of the program that has tried that change, unless it was the test's own process.
	Child string

	Declined       string // the first closed file to which a hard link has failed with EXDEV
	WasInterrupted bool   // a call may have failed with EINTR, only because it has waited for the firewall
}

// Change notes that a path of the private copy is about to change.
func (m *Monitor) Change(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.changed == nil {
		m.changed = map[string]bool{}
	}
	if len(m.changed) < maxChanged {
		m.changed[path] = true
	} else {
		m.record.IsIncomplete = true
	}
}

// LoseTrack notes that any path of the private copy may have changed.
func (m *Monitor) LoseTrack() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.record.IsIncomplete = true
}

// Decline sets Record.Declined.
func (m *Monitor) Decline(path string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.record.Declined = cmp.Or(m.record.Declined, path)
}

// Interrupt sets Record.WasInterrupted.
func (m *Monitor) Interrupt() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.record.WasInterrupted = true
}

// Refuse notes a refusal. Call it before the process learns of the refusal.
func (m *Monitor) Refuse(path string) { m.RefuseChild(path, "") }

// RefuseChild is like Refuse, for a child process of the test. child is the name of its program.
func (m *Monitor) RefuseChild(path, child string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.record.IsRefused {
		return
	}
	m.record.IsRefused, m.record.Refused, m.record.Child = true, path, child
	for _, f := range m.atRefusal {
		f()
	}
}

// AtRefusal arranges for f to be called at the first refusal, while the refused system call still waits. So what the
// run has reported by then cannot be a consequence of the refusal. f must not use the monitor, and has returned once
// IsRefused is true.
func (m *Monitor) AtRefusal(f func()) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.atRefusal = append(m.atRefusal, f)
}

// IsRefused reports whether a change was refused.
func (m *Monitor) IsRefused() bool {
	if m == nil {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.record.IsRefused
}

// Record returns what has been noted.
func (m *Monitor) Record() Record {
	if m == nil {
		return Record{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.record
	r.Changed = slices.Sorted(maps.Keys(m.changed))
	return r
}
