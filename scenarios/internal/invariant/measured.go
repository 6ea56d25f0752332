package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/sim/check"
)

// measured checks that a client's result has every request that workers executed, for jobs whose workers and managers
// run on undisturbed: then nothing that was measured may be missing, however long the control plane is away.
type measured struct{ audit *Audit }

func newMeasured(a *Audit) *measured { return &measured{a} }

// ExpectMeasured requires that the result of a job has everything: its script disturbs neither workers nor managers.
func (a *Audit) ExpectMeasured(job string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.undisturbed = append(a.undisturbed, job)
}

// Name implements check.Invariant.
func (c *measured) Name() string { return Measured }

// Observe implements check.Invariant.
func (c *measured) Observe(check.Observation) error { return nil }

// End implements check.Invariant.
func (c *measured) End() error {
	c.audit.mu.Lock()
	jobs := c.audit.undisturbed
	c.audit.mu.Unlock()
	for _, job := range jobs {
		var executed uint64
		for _, truth := range c.audit.Truth.Streams() {
			if truth.Stream.Job == job {
				executed += truth.Counts.Sent()
			}
		}
		for _, w := range c.audit.allWitnesses() {
			final := w.session.Books().Final
			if w.session.Job() != job || final == nil {
				continue
			}
			if counted := final.Books.Sum.Applied.Sent(); counted != executed {
				return fmt.Errorf("result %d of %s has %d requests, its workers executed %d, and none of them was "+
					"disturbed", final.Revision, job, counted, executed)
			}
		}
	}
	return nil
}
