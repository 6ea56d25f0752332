package invariant

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// lateEntries checks that an entry that arrives after its window has closed is counted, that its lateness is in a
// histogram, and that it reaches the client: in the window's next revision, or, if no window accepts it any more,
// in the unwindowed counts, after the job's end in a revision of the result.
type lateEntries struct {
	audit *Audit
	jobs  orderedMap[string, lateness]
}

// lateness is the accounting of a job's late entries.
type lateness struct {
	windows  orderedMap[int64, lateWindow]
	ended    bool                             // the job has ended
	late     uint64                           // the number of late entries
	onTime   uint64                           // entries that came before their window's end, but are unwindowed
	sketch   stats.Sketch                     // how late the late entries were
	atResult orderedMap[uint64, stats.Sketch] // sketch as it was at each revision of the job's result
}

// lateWindow is the state of a window.
type lateWindow struct {
	k           int64  // the window's index
	revision    uint64 // the latest revision that the gate has read to send it to clients
	unpublished bool   // an entry was applied to the window since then
}

func newLateEntries(a *Audit) *lateEntries { return &lateEntries{audit: a} }

// Name implements check.Invariant.
func (c *lateEntries) Name() string { return "late is loud" }

// Observe implements check.Invariant.
func (c *lateEntries) Observe(o check.Observation) error {
	switch f := o.Event.(type) {
	case fact.Applied:
		return c.apply(f)
	case fact.WindowTaken:
		w := c.jobs.get(f.Job).windows.get(f.Window)
		if f.Revision != w.revision+1 {
			return fmt.Errorf("window %d of %s was taken as revision %d after %d", f.Window, f.Job,
				f.Revision, w.revision)
		}
		w.k, w.revision, w.unpublished = f.Window, f.Revision, false
	case fact.WindowsEvicted:
		for _, w := range c.jobs.get(f.Job).windows.order {
			// Unpublished counts of evicted windows become unwindowed. Another invariant, conservation, checks them.
			w.unpublished = w.unpublished && w.k > f.Through
		}
	case fact.State:
		if f.To.Terminal() {
			c.jobs.get(f.Job).ended = true
		}
	case fact.Ended:
		return c.result(f)
	default:
		return errIgnored
	}
	return nil
}

func (c *lateEntries) apply(f fact.Applied) error {
	j := c.jobs.get(f.Stream.Job)
	late := f.Late || f.Unwindowed && (j.ended || f.Lateness > 0)
	if late {
		j.late++
		j.sketch.Add(f.Lateness)
		c.audit.Run.Reached("an entry was late")
	}
	if f.Unwindowed {
		if !late {
			j.onTime++
		}
		c.audit.Run.Reached("an entry was unwindowed")
		return nil
	}
	w := j.windows.get(f.Window)
	w.k, w.unpublished = f.Window, true
	if j.ended {
		return fmt.Errorf("entry %d of %v went into window %d after the job's end", f.N, f.Stream, f.Window)
	}
	if w.revision > 0 && !f.Late {
		return fmt.Errorf("entry %d of %v went into window %d, whose revision %d is out, not called late",
			f.N, f.Stream, f.Window, w.revision)
	}
	return nil
}

// result checks that a result counts every late entry, and that no window has changes that the client has not
// received.
func (c *lateEntries) result(f fact.Ended) error {
	j := c.jobs.get(f.Job)
	// After the gate's wall clock has jumped ahead and back, a window may have closed before its end. The gate then
	// counts an entry as late with a lateness of 0, although its facts show the entry as on time.
	for ; f.Late > j.late && j.onTime > 0; j.onTime-- {
		j.late++
		j.sketch.Add(0)
	}
	if f.Late != j.late {
		return fmt.Errorf("result %d of %s names %d late entries, there were %d", f.Revision, f.Job, f.Late,
			j.late)
	}
	for _, w := range j.windows.order {
		if w.unpublished {
			return fmt.Errorf("result %d of %s is out, and window %d has changed since its revision %d",
				f.Revision, f.Job, w.k, w.revision)
		}
	}
	*j.atResult.get(f.Revision) = j.sketch.Clone()
	return nil
}

// End implements check.Invariant. Each client that has a job's result must have the right histogram of lateness in it.
func (c *lateEntries) End() error {
	// A witness is a client's session that is checked at the end of the run. Its Books have all that it has received.
	for _, w := range c.audit.allWitnesses() {
		final := w.session.Books().Final
		if final == nil {
			continue
		}
		want := c.jobs.get(w.session.Job()).atResult.get(final.Revision)
		got := &final.Lateness
		if got.Count() != want.Count() || got.Max() != want.Max() || got.Mean() != want.Mean() ||
			final.LateEntries != want.Count() {
			return fmt.Errorf("a client's result %d of %s has %d late entries, up to %v, on average %v; "+
				"there were %d, up to %v, on average %v", final.Revision, final.Job, final.LateEntries,
				got.Max(), got.Mean(),
				want.Count(), want.Max(), want.Mean())
		}
	}
	return nil
}
