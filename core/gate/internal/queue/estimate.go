package queue

import (
	"slices"
	"time"
)

// Booking is what a job occupies for some time: cores in its datacenters, and its targets.
type Booking struct {
	*Job
	Cores       uint32        // in each datacenter
	From, Until time.Duration // from now
}

// maxEstimated is how many waiting jobs get an estimated start. Each estimate costs more, the more jobs are ahead.
const maxEstimated = 100

// estimateStarts sets From and Until of each waiting job to when it will probably run, if all jobs take as long as
// their plans. waiting is in queue order. On entry, Until is the remaining duration of each job.
func estimateStarts(running, waiting []Booking, room func(string) Room) {
	booked := slices.Clone(running)
	for i := range waiting {
		w := &waiting[i]
		starts := []time.Duration{0}
		for _, b := range booked {
			starts = append(starts, b.Until)
		}
		slices.Sort(starts)
		for _, other := range waiting[:i] { // a job does not overtake earlier jobs that wait for the same cores
			if intersect(w.Datacenters, other.Datacenters) {
				w.From = max(w.From, other.From)
			}
		}
		length := w.Until
		for _, start := range starts {
			if start >= w.From && w.fits(start, booked, room) {
				w.From = start
				break
			}
		}
		w.Until = w.From + length
		booked = append(booked, *w)
	}
}

// fits reports whether a job can start at the given time beside the jobs that are booked.
func (w *Booking) fits(at time.Duration, booked []Booking, room func(string) Room) bool {
	used := map[string]uint32{}
	for _, b := range booked {
		if at < b.From || at >= b.Until {
			continue
		}
		if intersect(w.Targets, b.Targets) && !(w.ShareTarget && b.ShareTarget) {
			return false
		}
		for _, datacenter := range b.Datacenters {
			used[datacenter] += b.Cores
		}
	}
	return !slices.ContainsFunc(w.Datacenters, func(datacenter string) bool {
		return used[datacenter]+w.Cores > room(datacenter).Cores
	})
}

func intersect(a, b []string) bool {
	return slices.ContainsFunc(a, func(x string) bool { return slices.Contains(b, x) })
}

// StartsIn estimates, by id, the time until each job starts that has not run yet. waiting returns the booking of a job
// that has not run yet, and false for other jobs. Jobs that wait for an absent or too small datacenter get no estimate.
// A job whose managers are being asked for cores still gets an estimate, because they may have none free.
func (q *Queue) StartsIn(running []Booking, waiting func(*Job) (Booking, bool)) map[string]time.Duration {
	var queued []Booking
	for _, s := range q.starts {
		if s.why == waitDatacenter || len(queued) == maxEstimated {
			continue
		}
		if b, is := waiting(s.Job); is {
			queued = append(queued, b)
		}
	}
	estimateStarts(running, queued, q.Room)
	starts := map[string]time.Duration{}
	for _, w := range queued {
		starts[w.ID] = max(w.From, time.Second) // never 0, because the job is still waiting
	}
	return starts
}
