package model

import (
	"slices"
	"time"
)

// episode is a fault of which the script has told the model, until the cluster must have settled after it.
type episode struct {
	from, until time.Duration
	worker      string // that fails; empty for an interruption
}

// ExpectRecovery promises that the script tells the model of every fault, by Disturb.
func (m *Model) ExpectRecovery() { m.faults.declared, m.faults.aimed = true, true }

// Disturb records that a worker crashes, leaves, or is cut off. Without a worker it records an
// interruption, which retries, the ledger and adoption must hide completely: it may only cost time. The caller calls
// recovered when the fault is over, and the cluster has had its time to settle.
func (m *Model) Disturb(worker string) (recovered func()) {
	if !m.faults.aimed {
		return func() {}
	}
	e := &episode{from: m.faults.now(), until: never, worker: worker}
	m.faults.sample()
	m.locked(func() { m.faults.episodes = append(m.faults.episodes, e) })
	return func() {
		m.faults.sample()
		m.locked(func() { e.until = m.faults.now() })
	}
}

// IsRecovering reports whether the cluster may not have recovered from some fault yet.
func (m *Model) IsRecovering() bool { return m.faults.isRecovering() }

func (f *faults) isRecovering() bool {
	return slices.ContainsFunc(f.episodes, func(e *episode) bool { return e.until == never })
}

// disturbed returns for how long episodes lasted between two times.
func (f *faults) disturbed(from, to time.Duration) (sum time.Duration) {
	for _, e := range f.episodes { // in the order in which they began
		sum += max(min(e.until, to)-max(e.from, from), 0)
		from = max(from, e.until)
	}
	return sum
}

// losesNothing reports whether the run had no faults, or only interruptions.
func (f *faults) losesNothing() bool { return f.isCalm() || f.kind == interrupted }

// recovers reports whether the run had only faults of which the model knows when they were overcome.
func (f *faults) recovers() bool {
	return f.kind == interrupted || f.kind == workersFailed
}

// hasFailed reports whether anything has happened to a worker since a time.
func (f *faults) hasFailed(node string, since time.Duration) bool {
	return f.hasCrashed(node, since) ||
		slices.ContainsFunc(f.episodes, func(e *episode) bool { return e.worker == node })
}

// isUndisturbed reports whether no fault can have affected a call.
func (f *faults) isUndisturbed(c *call) bool {
	return f.isCalm() || f.losesNothing() && f.disturbed(c.began-reaction, c.ended) == 0
}
