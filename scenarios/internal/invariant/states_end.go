package invariant

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// statesEnd checks that no node stays in a transient state once the reason for it is gone, also with several gates.
// states_end_roles.go lists the states of each role, with their bounds. Time counts from the end of the last fault, and
// excludes the time for which nodes were delayed. The check is about durations, so it is off when a scenario runs over
// real TCP.
type statesEnd struct {
	timing
	audit   *Audit
	open    []*transient           // the states that have not ended yet
	leavers orderedMap[life, bool] // the processes that have begun to shut down
	// overdue is an error that Observe has found. The next Scan returns it, so that the report does not blame an
	// unrelated fact.
	overdue error
	next    time.Duration // No scan is due before this time.
}

// stateKind is a format string that describes a state in a failure. Its %s is replaced by transient.subject.
type stateKind string

// transient is a state of one process that must end.
type transient struct {
	of      life // the process: one incarnation of a node
	kind    stateKind
	subject string        // a job, an attempt, a worker or the like
	within  time.Duration // how long the state may last without a reason
	// justified reports whether the state still has a reason. It is nil if there can be none.
	justified func() bool
	// outlivesProcess reports that the state survives its process, so that another process has to end it.
	outlivesProcess bool

	since stopwatch // when a scan first saw the state without a reason; zero until then
}

func newStatesEnd(a *Audit) check.Invariant { return &statesEnd{timing: a.timing(), audit: a} }

// Name implements check.Invariant.
func (c *statesEnd) Name() string { return StatesEnd }

// Observe implements check.Invariant. It never returns an error.
func (c *statesEnd) Observe(o check.Observation) error {
	if !c.canMeasure() {
		return nil
	}
	by := life{o.Node, o.Incarnation}
	if _, is := o.Event.(fact.Leaving); is {
		*c.leavers.get(by) = true
	}
	// A replaced gate drops all its jobs without noting a fact.
	if leader := c.audit.Leader().Node; leader == "" || leader == o.Node {
		c.observeGate(by, o.Event)
	}
	c.observeManager(by, o.Event)
	c.observeWorker(by, o.Event)
	c.overdue = cmp.Or(c.overdue, c.findOverdue())
	return nil
}

// begin records a state. If the process is in it already, its time starts again.
func (c *statesEnd) begin(s transient) {
	c.end(s.of, s.subject, s.kind)
	c.open = append(c.open, &s)
}

// end records that a process has left some states.
func (c *statesEnd) end(of life, subject string, kinds ...stateKind) {
	c.open = slices.DeleteFunc(c.open, func(s *transient) bool {
		return s.subject == subject && (s.of == of || s.outlivesProcess) && slices.Contains(kinds, s.kind)
	})
}

// Scan implements check.Scanner.
func (c *statesEnd) Scan() error { return cmp.Or(c.overdue, c.findOverdue()) }

// findOverdue returns an error about a state that should have ended. Observe calls it too, because in an idle cluster
// scans are seconds apart.
func (c *statesEnd) findOverdue() error {
	if len(c.open) == 0 || c.now() < c.next {
		return nil
	}
	now := stopwatch{at: c.now()}
	c.next = now.at + 5*scanInterval
	c.open = slices.DeleteFunc(c.open, func(s *transient) bool { return !s.outlivesProcess && !c.serves(s.of) })
	now.delayed = c.audit.allDelays()
	isDisturbed := now.at <= c.faultsEnd()
	for _, s := range c.open {
		switch took := now.at - s.since.at - (now.delayed - s.since.delayed); {
		case isDisturbed, s.justified != nil && s.justified():
			s.since = stopwatch{}
		case s.since.at <= c.faultsEnd():
			s.since = now
		case took > withClockDrift(s.within):
			return fmt.Errorf("%s: %s, for %v without a reason, and that must end within %v",
				s.of.node, fmt.Sprintf(string(s.kind), s.subject), took, s.within)
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *statesEnd) End() error { return nil }

// serves reports whether a process runs, and does not shut down.
func (c *statesEnd) serves(l life) bool { return c.isRunning(l) && c.leavers.find(l) == nil }

// anyServes reports whether any of the named nodes has a process that runs and is not shutting down.
func (c *statesEnd) anyServes(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		node := c.audit.World.Node(name)
		return node != nil && c.serves(life{name, node.Incarnation()})
	})
}
