package worker

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/stats"
)

// drained checks what an engine has recorded since the last call. Its counts, times and causes must describe the same
// requests, however often a poll or a retry is recorded.
func (r *rules) drained(a *attempt, t *stats.Tally) {
	if r == nil {
		return
	}
	r.checkCounted(a, "the arrivals", &t.Counts, &t.Measures.Service, t.Causes)
	if q := t.Requests; q != nil {
		r.checkCounted(a, "the requests", &q.Counts, &q.Measures.Service, q.Causes)
	}
	for i := range t.Steps {
		s := &t.Steps[i]
		r.checkCounted(a, s.Name, &s.Counts, &s.Service, s.Causes)
	}
	if i := slices.IndexFunc(r.attempts, func(w *watched) bool { return w.attempt == a }); i >= 0 {
		r.checkWaiting(r.attempts[i], t)
	}
}

func (r *rules) checkCounted(a *attempt, what string, c *stats.Counts, times *stats.Sketch, causes stats.Causes) {
	if answered := c.OK + c.Failed + c.Unknown + c.Held - c.Settled; times.Count() != answered {
		r.Fail("each request has one time", "%v has %d times of %s, expected %d for %v", a, times.Count(), what,
			answered, c)
	}
	var explained uint64
	for i := range causes {
		explained += causes[i].Count
	}
	if explained > c.Planned() {
		r.Fail("a request has at most one cause", "%v has %d causes of %s, for %v", a, explained, what, c)
	}
}

// checkWaiting checks the requests of steps that are reported as still in flight.
func (r *rules) checkWaiting(a *watched, t *stats.Tally) {
	if i := a.run.Target.Iteration; i == nil || len(i.Steps) == 0 {
		return
	}
	a.untimed[""] += int64(t.Counts.Started) // all steps together
	if t.Requests != nil {
		a.untimed[""] -= int64(t.Requests.Measures.Service.Count())
	}
	for i := range t.Steps {
		s := &t.Steps[i]
		a.untimed[s.Name] += int64(s.Counts.Started) - int64(s.Service.Count())
	}
	for i := range t.Waiting {
		if s := &t.Waiting[i]; int64(s.Service.Count()) > a.untimed[s.Name] {
			r.Fail("a request with a time waits no longer", "%v has %d waiting requests of %q, expected at most %d", a,
				s.Service.Count(), s.Name, a.untimed[s.Name])
		}
	}
}
