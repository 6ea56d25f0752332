package invariant

import (
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// Expected is what the faults and the user's actions leave of the promises of a run of the command. The zero value
// promises a verdict and a whole time series.
type Expected struct {
	MayLose       bool          // load or measurements may be lost, and the verdict with them
	Holes         bool          // requests may be missing in the time series
	WholeAfter    time.Duration // the series must have the requests that end after this time; 0: no such rule
	LateChange    bool          // a worker may follow a change late, and so send more or less than the plan has
	Stalls        bool          // a worker has stood still for so long that it may cost the verdict
	MisjudgesTime bool          // a node may miss a suspension, or count it twice
	LateStart     time.Duration // the longest time from the opening of a plan to its start; its changes are as late
	MayMissResult bool          // an outage may keep the result of a cancelled job from the command

	Stops   []Stop
	Blocked []Period // when orders to stop may not arrive, in the order of their starts

	Ahead map[string]time.Duration // by worker: how far its wall clock is ahead of the gate's, if that is constant
}

// Period is a span of the World's time.
type Period struct{ From, Until time.Duration }

// Stop is a user's interrupt or cancellation of a job, or a confirmed pause that is never resumed.
type Stop struct {
	Job     string
	At      time.Duration
	IsPause bool
}

// exit is how a run of the command has ended.
type exit struct {
	*Expected
	file     *generate.JobFile
	job      string
	document *results.Document
	aborted  bool
	at       time.Duration
}

// Exited records the end of a run of the command, and whether a threshold has aborted it. expected is read at the end
// of the simulation.
func (a *Audit) Exited(file *generate.JobFile, job string, d *results.Document, aborted bool, expected *Expected) {
	a.exits = append(a.exits, exit{expected, file, job, d, aborted, a.World.Now()})
}

// Request is a request that the target has received, and that has ended.
type Request struct {
	Datacenter     string
	Planned, Ended time.Duration // by the World's clock
	Latency        time.Duration
	Delay          time.Duration // the part of Latency before the request was sent
	Outcome        stats.Outcome
}

// targetLog is what the target has seen of a job.
type targetLog struct {
	first, last time.Duration // when the first and the last request were sent
	requests    []Request     // in the order of their ends
	lag         time.Duration // how much later than the first worker another one may have left the warm-up
	lead        time.Duration // how much earlier
	workers     []string      // that have sent them
}

// logOf returns what the target has seen of the job of a run.
func (a *Audit) logOf(x *exit) targetLog {
	r := a.Truth.logOf(x.job)
	r.lag = max(x.LateStart-boundarySlack/2, 0)
	end := r.first + x.file.WarmUp + boundarySlack + r.lag
	r.lag += a.suspended(topo.IsWorker, end)
	if x.MisjudgesTime {
		r.lead = a.suspended(func(string) bool { return true }, end)
	}
	return r
}

func (t *Truth) logOf(job string) (r targetLog) {
	for _, e := range t.ofJob(job) {
		if e.Released == 0 {
			continue
		}
		if r.last == 0 || e.FirstAt < r.first {
			r.first = e.FirstAt
		}
		r.last, r.requests = max(r.last, e.LastAt), append(r.requests, e.Requests...)
		r.workers = append(r.workers, e.Worker)
	}
	slices.SortStableFunc(r.requests, func(a, b Request) int { return int(a.Ended - b.Ended) })
	return r
}

// boundarySlack is how far a request may be planned from the end of the warm-up, and be counted on the other side:
// engines record in steps, tasks are late, and workers do not start at the same moment.
const boundarySlack = 500 * time.Millisecond

// compare reports whether a threshold may hold, and whether it may be crossed, for the requests that have ended until
// a time. Both are true if that depends on the last percent of a response time, or on the exact end of the warm-up.
func (r *targetLog) compare(f *generate.JobFile, t generate.Threshold, until time.Duration) (mayHold, mayCross bool) {
	from, to := time.Duration(0), time.Duration(0)
	if f.WarmUp > 0 {
		from, to = r.first+f.WarmUp-boundarySlack-r.lead, r.first+f.WarmUp+boundarySlack+r.lag
	}
	for cut := from; cut <= to; cut += max((to-from)/20, time.Millisecond) {
		requests := slices.DeleteFunc(slices.Clone(r.requests), func(x Request) bool {
			return x.Planned < cut || x.Ended > until || t.Datacenter != "" && x.Datacenter != t.Datacenter ||
				t.OfLastStep && x.Outcome != stats.OK
		})
		low, high, known := figureOf(t.Figure, requests)
		if t.OfLastStep && t.Figure == generate.P95 { // The log has the time of the whole iteration.
			low = 0
		}
		switch {
		case !known:
			mayHold, mayCross = mayHold || until < math.MaxInt64, true // An abort needs a figure.
		case t.Figure == generate.Requests:
			mayHold, mayCross = mayHold || high > t.Limit, mayCross || low <= t.Limit
		default:
			mayHold, mayCross = mayHold || low < t.Limit, mayCross || high >= t.Limit
		}
	}
	return mayHold, mayCross
}

// figureOf returns the bounds of a figure, in the units of a job file. Except for generate.Requests, known is false
// unless some request has ended without being interrupted.
func figureOf(figure generate.Figure, requests []Request) (low, high float64, known bool) {
	var times []float64
	errors, sum := 0.0, 0.0
	for _, x := range requests {
		if x.Outcome == stats.Interrupted {
			continue
		}
		times = append(times, float64(x.Latency)/float64(time.Millisecond))
		sum += times[len(times)-1]
		if x.Outcome != stats.OK {
			errors++
		}
	}
	slices.Sort(times)
	n := len(times)
	switch {
	case figure == generate.Errors:
		return errors, errors, n > 0
	case figure == generate.Requests:
		return float64(len(requests)), float64(len(requests)), true
	case n == 0:
		return 0, 0, false
	case figure == generate.ErrorRate:
		return 100 * errors / float64(n), 100 * errors / float64(n), true
	case figure == generate.Mean:
		low, high = sum/float64(n), sum/float64(n)
	case figure == generate.Slowest:
		low, high = times[n-1], times[n-1]
	default: // definitions of a quantile differ by one rank
		low, high = times[max(n*95/100-1, 0)], times[min(n*95/100+1, n-1)]
	}
	return float64(low * 0.99), float64(high * 1.01), true
}
