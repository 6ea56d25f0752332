package invariant

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/sim/check"
)

// sameResult checks that each job of a mild run has the result that it would have without faults. It knows nothing of
// the faults, and reads no clock.
type sameResult struct{ audit *Audit }

// Name implements check.Invariant.
func (c *sameResult) Name() string { return SameResult }

// Observe implements check.Invariant.
func (c *sameResult) Observe(o check.Observation) error {
	if !c.audit.Mild {
		return nil
	}
	switch f := o.Event.(type) {
	case fact.Applied:
		if f.Unwindowed && !f.Delta.IsZero() {
			return fmt.Errorf("entry %d of %v is %v late, and its counts (%v) are in no window", f.N, f.Stream,
				f.Lateness, f.Delta)
		}
	case fact.StreamClosed:
		return fmt.Errorf("%v was given up, although its worker is healthy", f.Stream)
	case fact.State:
		if f.To.Terminal() && f.To != protocol.JobCompleted {
			return fmt.Errorf("job %s is %v, must be COMPLETED", f.Job, f.To)
		}
	}
	return nil
}

// End implements check.Invariant.
func (c *sameResult) End() error {
	if !c.audit.Mild {
		return nil
	}
	for _, w := range c.audit.allWitnesses() {
		if err := c.checkResult(w); err != nil {
			return fmt.Errorf("job %s: %w", w.session.Job(), err)
		}
	}
	return nil
}

// checkResult compares what a client has received with the plan, and with what the target has received.
func (c *sameResult) checkResult(w *witness) error {
	var planned, sent, windowed uint64
	for _, workflow := range w.spec.Workflows {
		planned += workflow.Plan.Arrivals()
	}
	for _, attempt := range c.audit.Truth.ofJob(w.session.Job()) {
		sent += attempt.Released
	}
	for _, window := range w.windows { //simvet:allow a sum does not depend on the order
		windowed += window.Counts().Sent()
	}
	switch r := w.session.Books().Final; {
	case r == nil:
		return errors.New("its client has no result")
	case len(r.Lost) > 0 || !r.Books.Balanced():
		return fmt.Errorf("its result has %d lost attempts and the sum %+v", len(r.Lost), r.Books.Sum)
	case sent != planned || r.Books.Sum.Applied.Sent() != planned:
		return fmt.Errorf("%d requests were planned, %d sent, and (%v) counted", planned, sent, r.Books.Sum.Applied)
	case r.Books.Share.Merged > 0:
		return fmt.Errorf("%d entries were merged into later windows", r.Books.Share.Merged)
	case windowed != planned:
		return fmt.Errorf("the windows at its client have %d of %d requests", windowed, planned)
	}
	return nil
}
