package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// leaders checks that gates lead one after another: what a gate writes once another one has begun to lead is not in the
// ledger.
type leaders struct {
	node   string // the gate that leads, or has led last
	token  uint64
	stored orderedMap[checkpointOf, uint64] // the token of the last leader when a gate began to write a checkpoint
}

// checkpointOf names a checkpoint of a job by a gate.
type checkpointOf struct {
	gate, job string
	number    uint64
}

// Name implements check.Invariant.
func (c *leaders) Name() string { return SingleOwner }

// Observe implements check.Invariant.
func (c *leaders) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.TermBegan:
		if f.Token == c.token {
			return fmt.Errorf("%s and %s lead with token %d", c.node, o.Node, f.Token)
		}
		if f.Token > c.token {
			c.node, c.token = o.Node, f.Token
		}
	case fact.Stored:
		*c.stored.get(checkpointOf{o.Node, f.Job, f.Number}) = c.token
	case fact.Saved:
		began := *c.stored.get(checkpointOf{o.Node, f.Job, f.Number})
		if c.token != 0 && o.Node != c.node && began == c.token { // a gate whose ledger has no lease notes no term
			return fmt.Errorf("%s wrote checkpoint %d of job %s after %s had begun to lead", o.Node, f.Number, f.Job,
				c.node)
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *leaders) End() error { return nil }

// leadingGate shows invariants one gate that is restarted, instead of several that lead one after another. What a
// gate notes that does not lead any more is left out: its ledger refuses it.
type leadingGate struct {
	node  string
	token uint64
	terms int
}

// show appends a fact to shown as the one gate has noted it, unless it is left out.
func (c *leadingGate) show(shown []check.Observation, o check.Observation) []check.Observation {
	if !topo.IsGate(o.Node) {
		return append(shown, o)
	}
	if f, is := o.Event.(fact.TermBegan); is && f.Token > c.token {
		c.node, c.token = o.Node, f.Token
		c.terms++
	}
	if o.Node != c.node {
		return shown
	}
	o.Node, o.Incarnation = topo.Gate, c.terms
	return append(shown, o)
}

// holdsAcrossGates reports whether an invariant applies to several gates. Those that do not measure how fast one gate
// reacts.
func holdsAcrossGates(name string) bool {
	switch name {
	case NoPushUnderReject, Liveness, NoResidue, OneOutcome:
		return false
	}
	return true
}

// seesAllGates reports whether an invariant sees the facts of all gates as they are noted.
func seesAllGates(name string) bool {
	switch name {
	case SingleOwner, Reference, StatesEnd, RestoredAsStored, StoredFirst, SameDeadline:
		return true
	}
	return false
}
