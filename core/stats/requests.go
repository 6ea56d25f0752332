package stats

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Requests has the measurements of single requests. They are kept apart from the measurements of arrivals, because an
// arrival may be an iteration with several requests and pauses.
type Requests struct {
	Counts   Counts   // each request once, when it has ended
	Measures Measures // times of the requests that were sent and not interrupted
	Causes   Causes   // causes of the requests in Counts
	// Active has the durations of the iterations without their pauses. It is empty if the arrivals are requests.
	Active Sketch
}

// Fields implements wire.Message.
func (r *Requests) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &r.Counts)
	wire.Nested(c, 2, &r.Measures)
	wire.List(c, 3, (*[]Cause)(&r.Causes))
	wire.Nested(c, 4, &r.Active)
}

// Merge adds o. Sums that exceed 64 bits, which only a faulty peer can report, are not added.
func (r *Requests) Merge(o *Requests) {
	if r.count(o) {
		r.Causes.Merge(o.Causes)
	}
}

// count adds o without its causes. It returns false if a sum would overflow.
func (r *Requests) count(o *Requests) bool {
	sum, ok := r.Counts.Add(o.Counts)
	if !ok || !r.Measures.Merge(&o.Measures) {
		return false
	}
	r.Counts = sum
	r.Active.Merge(&o.Active)
	return true
}

// Clone returns a copy that shares no memory with r.
func (r *Requests) Clone() *Requests {
	if r == nil {
		return nil
	}
	return &Requests{r.Counts, r.Measures.Clone(), slices.Clone(r.Causes), r.Active.Clone()}
}

func (r *Requests) memory() int {
	if r == nil {
		return 0
	}
	return entryBaseBytes + r.Measures.memory() + r.Causes.memory() + r.Active.memory()
}

// InRequests returns the measurements per request: the arrivals, or the requests of iterations. Every figure that
// results show for requests comes from here. An iteration that was not started is one request that was not sent. The
// result shares memory with t and must not be changed.
func (t *Tally) InRequests() Requests {
	of := requestsOf(t.Requests, t.Steps)
	if of == nil {
		return Requests{Counts: t.Counts, Measures: t.Measures, Causes: t.Causes}
	}
	r := *of
	r.Counts.plus(&Counts{
		NotSent: t.Counts.NotSent, NoResources: t.Counts.NoResources, Started: t.Counts.Started,
	})
	r.Measures.SendLag = t.Measures.SendLag // later requests have no planned time of their own
	r.Causes = slices.Clone(r.Causes)
	for _, c := range t.Causes {
		if c.Outcome == NotSent {
			r.Causes.Merge(Causes{c})
		}
	}
	return r
}

// HasIterations reports whether arrivals consist of several requests.
func (t *Tally) HasIterations() bool { return t.Requests != nil || len(t.Steps) > 0 }

// requestsOf returns the requests of iterations, or nil if each arrival is one request. Ledgers of early releases have
// only steps, and no Requests. Each step then counts as one request, with its service time (from send to end) as its
// latency.
func requestsOf(reported *Requests, steps Steps) *Requests {
	if reported != nil || len(steps) == 0 {
		return reported
	}
	sum := &Requests{}
	for i := range steps {
		s, counts := &steps[i], steps[i].Counts
		counts.Started = 0 // the arrivals' count of starts includes the steps
		sum.Merge(&Requests{
			Counts: counts, Measures: Measures{Latency: s.Service, Service: s.Service}, Causes: s.Causes,
		})
	}
	return sum
}

// mergedRequests returns the requests of two sets of arrivals. It may change and return the first.
func mergedRequests(r, o *Requests) *Requests {
	if o == nil {
		return r
	}
	if r == nil {
		r = &Requests{}
	}
	r.Merge(o)
	return r
}
