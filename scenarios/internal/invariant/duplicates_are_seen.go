package invariant

import (
	"cmp"
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// duplicatesAreSeen compares how the gate handles a datacenter's results with a model. An identical result is
// suppressed and counted as a duplicate; a contradicting result is counted as a conflict. Of all results that have
// arrived, in whatever order, the valid result is the greatest by (fencing token, result number, digest).
type duplicatesAreSeen struct {
	shares orderedMap[shareKey, heldResult]
	jobs   orderedMap[string, resultsOfJob]
}

// shareKey identifies the part of a workflow that runs in one datacenter.
type shareKey struct{ job, workflow, datacenter string }

// heldResult is the result of a share that the gate must hold, according to the model.
type heldResult struct {
	arrived bool
	result  fact.ResultIn
}

type resultsOfJob struct{ duplicates, conflicts uint64 }

func newDuplicatesAreSeen() check.Invariant { return &duplicatesAreSeen{} }

// Name implements check.Invariant.
func (c *duplicatesAreSeen) Name() string { return "duplicates are seen" }

// Observe implements check.Invariant.
func (c *duplicatesAreSeen) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.ResultIn:
		return c.result(f)
	case fact.Ended:
		counted := c.jobs.get(f.Job)
		if f.Duplicates != counted.duplicates || f.Conflicts != counted.conflicts {
			return fmt.Errorf("result of job %s counts %d duplicates and %d conflicts, there were %d and %d",
				f.Job, f.Duplicates, f.Conflicts, counted.duplicates, counted.conflicts)
		}
	default:
		return errIgnored
	}
	return nil
}

func (c *duplicatesAreSeen) result(f fact.ResultIn) error {
	held := c.shares.get(shareKey{f.Job, f.Workflow, f.Datacenter})
	want := held.verdictOn(f)
	if f.Verdict != want {
		return fmt.Errorf(
			"result %d.%d of %s/%s from %s, sending %d, digest %x, is said to be %q, it is %q: "+
				"what holds is %d.%d, sending %d, digest %x",
			f.Incarnation, f.Count, f.Job, f.Workflow, f.Datacenter,
			f.Send, f.Digest, f.Verdict, want,
			held.result.Incarnation, held.result.Count, held.result.Send, held.result.Digest)
	}
	counts := c.jobs.get(f.Job)
	switch want {
	case "duplicate", "network":
		counts.duplicates++
	case "conflict":
		counts.conflicts++
	}
	held.take(f)
	return nil
}

// compare orders a result against the held result: by the sender's fencing token, and then by the result number, which
// is (Incarnation, Count).
func (h *heldResult) compare(f fact.ResultIn) int {
	return cmp.Or(
		cmp.Compare(f.Token, h.result.Token),
		cmp.Compare(f.Incarnation, h.result.Incarnation),
		cmp.Compare(f.Count, h.result.Count),
	)
}

// verdictOn returns the verdict that the gate must reach on a result.
func (h *heldResult) verdictOn(f fact.ResultIn) string {
	const token = 1 // the token of every job, as long as there is no failover of gates
	order := h.compare(f)
	switch {
	case f.Token < token:
		return "stale token"
	case !h.arrived:
		return "new"
	case order > 0:
		return "changed"
	case order < 0:
		return "superseded"
	case f.Digest != h.result.Digest:
		return "conflict"
	case f.Send == h.result.Send: // The same attempt to send has arrived twice, so the network has duplicated it.
		return "network"
	default:
		return "duplicate"
	}
}

// take keeps the greatest result.
func (h *heldResult) take(f fact.ResultIn) {
	order := cmp.Or(h.compare(f), cmp.Compare(f.Digest, h.result.Digest))
	switch {
	case f.Token == 0:
	case !h.arrived || order > 0:
		h.arrived, h.result = true, f
	case order == 0:
		h.result.Send = max(h.result.Send, f.Send)
	}
}

// End implements check.Invariant.
func (c *duplicatesAreSeen) End() error { return nil }
