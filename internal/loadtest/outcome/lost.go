package outcome

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// doubtLostLoad marks a condition as undecided if lost load may have decided it. The threshold worker_lost misses that:
// half of a small workflow disappears in the load of the whole job.
func (e *Ending) doubtLostLoad(t threshold.Set) {
	e.lostVerdict = false
	if len(t.Conditions) == 0 || e.nothingSucceeded() {
		return
	}
	known, judged := evidenceOf(e.Result, t.WarmUp, e.Course), e.Thresholds[len(e.Thresholds)-len(t.Conditions):]
	for i := range judged {
		c, v := &t.Conditions[i], &judged[i]
		hasAborted := e.Aborted != nil && v.Condition() == e.Aborted.Condition()
		if hasAborted || e.Result.AcceptLost && v.Crossed && !v.Undecided {
			continue
		}
		lines := e.linesOf(c)
		doubt := known.refusedDoubt(c, lines)
		isPart := c.Selector != "" || t.WarmUp > 0
		if doubt == "" && isPart && (!e.Result.AcceptLost || t.Stated[workerLost]) {
			doubt = known.shareDoubt(lines, t.WorkerLost)
		}
		if doubt == "" && !e.Result.AcceptLost && !t.Stated[workerLost] {
			doubt = known.refusedTimesDoubt(c, lines)
		}
		if doubt != "" {
			v.Crossed, v.Undecided, v.Margin, v.Meaning, e.lostVerdict = true, true, "", doubt, true
		}
	}
}

// linesOf returns the accounting of the shards that may have requests of a condition. Load is lost in whole iterations,
// so a step has the shards of its workflow.
func (e *Ending) linesOf(c *threshold.Condition) []stats.Line {
	return slices.DeleteFunc(slices.Clone(e.Result.Books.Lines), func(l stats.Line) bool {
		isTagged := slices.ContainsFunc(c.Tagged, func(t threshold.Tagged) bool { return t.Workflow == l.Workflow })
		return !c.Of.Includes(l.Datacenter, l.Workflow) || len(c.Tagged) > 0 && !isTagged ||
			c.Of.Step != "" && c.Of.Workflow == "" && !e.mayHaveStep(l.Workflow, c.Of.Step)
	})
}

// mayHaveStep reports whether a workflow has a step, or has steps of which none was counted.
func (e *Ending) mayHaveStep(workflow, step string) bool {
	if w := e.resultOf(workflow); w != nil && len(w.Steps) > 0 {
		return slices.ContainsFunc(w.Steps, func(s stats.Step) bool { return s.Name == step })
	}
	return slices.ContainsFunc(e.Plan, func(p results.Plan) bool { return p.Workflow == workflow && p.Iterations })
}

// shareDoubt describes the lost load of some shards if its share of the measured plan exceeds limit. Otherwise it
// returns "". Lost load has no time, so all of it counts as planned after the warm-up.
func (e *evidence) shareDoubt(lines []stats.Line, limit float64) string {
	var lost, planned, counted uint64
	for i := range lines {
		lost, planned = lost+unsent(&lines[i])+lines[i].Refused.Sent(), planned+lines[i].Planned
		counted += lines[i].Applied.Planned()
	}
	if e.warmUp > 0 && e.exact {
		planned = less(planned, counted)
		for _, t := range e.measured.Totals() {
			isOfTotal := func(l stats.Line) bool { return l.Datacenter == t.Datacenter && l.Workflow == t.Workflow }
			if slices.ContainsFunc(lines, isOfTotal) {
				planned += t.Tally.Counts.Planned()
			}
		}
	}
	lost = less(lost, cancelledBeforeStart(e.result, lines))
	v := shareOfPlanned(workerLost, limit, lost, max(planned, lost), "")
	if !v.Crossed {
		return ""
	}
	return fmt.Sprintf("this part of the job has lost %s of its load, and %s allows %s", v.Seen, v.Name, v.Limit)
}

// refusedDoubt describes how the refused requests of some shards change the verdict on a condition, or returns "". Only
// their outcomes are known, and not their times or steps.
func (e *evidence) refusedDoubt(c *threshold.Condition, lines []stats.Line) string {
	refused := refusedIn(lines)
	if refused.Sent() == 0 {
		return ""
	}
	cases, verb := []stats.Counts{refused}, "is"
	if e.warmUp > 0 || e.result.HasIterations() { // Any of them may belong to the warm-up, or to another step.
		cases, verb = append(cases, stats.Counts{Failed: refused.Errors()}, stats.Counts{OK: refused.OK}), "may be"
	}
	f := figuresOf(c, e.course, e.measured, e.figures)
	for _, more := range cases {
		with := f
		with.counts, _ = f.counts.Add(more)
		with.planned = max(f.planned, with.counts.Planned())
		if v := with.judge(c); v.Crossed != f.judge(c).Crossed {
			return fmt.Sprintf("with the requests that a lost worker has reported too late, the figure %s %s", verb,
				v.Seen)
		}
	}
	return ""
}

// refusedTimesDoubt says so if the unknown response times of the refused requests of some shards may change the verdict
// on a condition. Otherwise it returns "". One such request is enough for the maximum and the mean.
func (e *evidence) refusedTimesDoubt(c *threshold.Condition, lines []stats.Line) string {
	n, f := refusedIn(lines).Measured(), figuresOf(c, e.course, e.measured, e.figures)
	if n == 0 || f.pooled {
		return ""
	}
	for _, took := range []time.Duration{0, time.Hour} {
		with := f
		with.latency = repeated(took, n)
		with.latency.Merge(f.latency)
		if with.judge(c).Crossed != f.judge(c).Crossed {
			return fmt.Sprintf("it depends on the response times of %d requests that a lost worker has reported "+
				"too late", n)
		}
	}
	return ""
}

func refusedIn(lines []stats.Line) (sum stats.Counts) {
	for i := range lines {
		sum, _ = sum.Add(lines[i].Refused) // cannot overflow: the gate has made the same sum
	}
	return sum
}

// unsent returns the arrivals that were not sent because their worker was lost, was cut off, or never started them.
func unsent(l *stats.Line) (n uint64) {
	for reason, count := range l.NotSentByReason() {
		if reason == stats.WorkerLost || reason == stats.CutOff || reason == stats.NotRun {
			n += count
		}
	}
	return n
}

// cancelledBeforeStart returns the arrivals in lines whose workflow had started nowhere when the job was cancelled. In
// a workflow that has started, load that was not run has another cause, such as a datacenter that has refused it.
func cancelledBeforeStart(r *protocol.JobResult, lines []stats.Line) (n uint64) {
	for i := range r.Workflows {
		w := &r.Workflows[i]
		hasRun := func(l stats.Line) bool { return l.Workflow == w.Workflow && l.NotRun < l.Planned }
		if w.State != protocol.EndCancelled || slices.ContainsFunc(r.Books.Lines, hasRun) ||
			slices.ContainsFunc(w.Datacenters, func(dc protocol.DatacenterEnd) bool { return dc.Whole }) {
			continue
		}
		for k := range lines {
			if lines[k].Workflow == w.Workflow {
				n += lines[k].NotRun
			}
		}
	}
	return n
}
