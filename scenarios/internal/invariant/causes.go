package invariant

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// causesAddUp checks that the counts of a job that reach a client have a cause for every request: in status
// pushes, in the result, and in the result of each workflow and datacenter. Once a result contains all requests
// that the taps saw, its causes and their counts must equal those of the taps.
type causesAddUp struct{ audit *Audit }

func newCausesAddUp(a *Audit) check.Invariant { return &causesAddUp{a} }

// Name implements check.Invariant.
func (c *causesAddUp) Name() string { return "causes add up" }

// Observe implements check.Invariant.
func (c *causesAddUp) Observe(check.Observation) error { return nil }

// End implements check.Invariant.
func (c *causesAddUp) End() error {
	for _, w := range c.audit.allWitnesses() {
		if s, unexplained := w.unexplainedStatus(); unexplained {
			return explained("a status of "+s.Job, s.Causes, s.Totals)
		}
		if final := w.session.Books().Final; final != nil {
			if err := c.result(final); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *causesAddUp) result(r *protocol.JobResult) error {
	if err := explained("the result of "+r.Job, r.Causes, r.Books.Sum.Applied); err != nil {
		return err
	}
	for i := range r.Workflows {
		w := &r.Workflows[i]
		if err := explained("workflow "+w.Workflow+" of "+r.Job, w.Causes, w.Totals); err != nil {
			return err
		}
		for _, d := range w.Datacenters {
			what := "workflow " + w.Workflow + " of " + r.Job + " in " + d.Datacenter
			if err := explained(what, w.CausesIn(d.Datacenter), d.Totals); err != nil {
				return err
			}
		}
	}
	var counts stats.Counts
	var causes stats.Causes
	for _, e := range c.audit.Truth.Streams() {
		if e.Stream.Job == r.Job {
			counts, _ = counts.Add(e.Counts)
			causes.Merge(e.Causes)
		}
	}
	if sampled(r.Books.Sum.Applied) != counts {
		return nil // some requests were lost, or are in no revision yet
	}
	if got, want := inOrder(r.Causes), inOrder(causes); !slices.Equal(got, want) {
		return fmt.Errorf("the result of %s has the causes %v, but the taps saw %v", r.Job, got, want)
	}
	return nil
}

// explained returns an error if a request in counts has no cause.
func explained(what string, causes stats.Causes, counts stats.Counts) error {
	if n := causes.Missing(counts); n > 0 {
		return fmt.Errorf("%s counts (%v), but %d of these requests have no cause in %v", what, counts, n, causes)
	}
	return nil
}

// inOrder returns the causes without their examples, in an order that does not depend on that of their arrival.
func inOrder(causes stats.Causes) stats.Causes {
	out := slices.Clone(causes)
	for i := range out {
		out[i].Example = ""
	}
	slices.SortFunc(out, func(a, b stats.Cause) int {
		return cmp.Or(cmp.Compare(a.Outcome, b.Outcome), cmp.Compare(a.Status, b.Status), cmp.Compare(a.Name, b.Name))
	})
	return out
}
