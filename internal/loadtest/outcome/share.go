package outcome

import (
	"slices"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/loadtest/results"
	"github.com/windtunnel/windtunnel/internal/loadtest/series"
	"github.com/windtunnel/windtunnel/internal/loadtest/threshold"
)

// This file has the one rule for a condition such as rate > 95%. A share is counted for each workflow, in the unit of
// its plan. Its low end is what is known to have run, and its high end lacks only what the target has kept from
// running. The lowest workflow decides. Causes choose only the message and the exit code.

// workload is the load of one workflow after the warm-up, in arrivals or in user-milliseconds.
type workload struct {
	planned  float64
	ran      float64 // is known to have run
	withheld float64 // did not run because the target was too slow
	// early counts as not run, although it may have been lost in the warm-up.
	early float64
	// isStalled says that a stall of the load generator may be why load did not run.
	isStalled bool
}

// byWorkflow returns the part's accounting, with one line for each workflow.
func (p *part) byWorkflow() (sums []stats.Line) {
	for _, l := range p.lines {
		if i := slices.IndexFunc(sums, func(s stats.Line) bool { return s.Workflow == l.Workflow }); i >= 0 {
			sums[i].Add(&l)
		} else {
			sums = append(sums, l)
		}
	}
	return sums
}

// arrivalsOf returns the counted and the planned arrivals of a workflow after the warm-up. Lost load has no timestamps,
// so it counts as planned after the warm-up, unless the plan tells how many arrivals were due by then.
func (p *part) arrivalsOf(l *stats.Line) (counted stats.Counts, planned uint64) {
	if p.warmUp == 0 || !p.hasAllRequests {
		return l.Applied, l.Planned
	}
	of := threshold.Part{Datacenter: p.condition.Of.Datacenter, Workflow: l.Workflow}
	for _, t := range p.measured.Totals() {
		if of.Includes(t.Datacenter, t.Workflow) {
			counted, _ = counted.Add(t.Tally.Counts) // cannot overflow: the gate has made the same sum
		}
	}
	if early, known := p.course.WarmUpArrivals(of.Datacenter, of.Workflow, p.warmUp); known {
		return counted, subOrZero(l.Planned, early)
	}
	return counted, counted.Planned() + subOrZero(l.Planned, l.Applied.Planned())
}

// workloadOf returns the load of the workflow whose accounting is l.
func (p *part) workloadOf(l *stats.Line) (w workload) {
	if l.UserTime > 0 {
		w = workload{planned: float64(p.plannedUserTime(l)), isStalled: l.UserTimeStalled > 0}
		// The gate does not count the rest of a stopped plan as lost, so it is not known how much of that plan has run.
		if s := p.result.State; s == protocol.JobCompleted || s == protocol.JobPartial {
			w.ran = max(w.planned-float64(l.UserTimeLost)-float64(l.UserTimeStalled), 0)
			w.early = min(float64(l.UserTimeLost), float64(l.UserTime)-w.planned)
		}
		return w
	}
	counted, planned := p.arrivalsOf(l)
	w = workload{planned: float64(planned), ran: float64(counted.Sent())}
	switch {
	case p.warmUp == 0:
		w.ran += float64(l.Refused.Sent())
	case !p.hasAllRequests: // It is not known which arrivals belong to the warm-up.
		return workload{planned: w.planned}
	}
	waited := counted.NotSent[stats.NotStarted]
	if p.result.State == protocol.JobCompleted { // The plan has ended before these could begin.
		waited += counted.NotSent[stats.Cancelled]
	}
	m := &p.measured.Of(p.condition.Of.Datacenter, l.Workflow).Measures
	w.isStalled = waited > 0 && max(m.SendLag.Max(), m.Stalls.Max()) > p.limits.SendLagP99
	if !w.isStalled {
		w.withheld = float64(waited)
	}
	return w
}

// judgeShare judges a condition on the share of the plan that has run.
func (p *part) judgeShare() results.Threshold {
	c := p.condition
	out := results.Threshold{Name: c.Name, Limit: c.Bound, Verdict: threshold.Unmeasured, Seen: nothingMeasured}
	r, mayHaveRun := threshold.Range{Low: 1, High: 1}, 1.0
	isPlanned, isStalled := false, false
	starved := starvedWorkflows(p.result)
	for _, l := range p.byWorkflow() {
		w := p.workloadOf(&l)
		if w.planned <= 0 {
			continue
		}
		if slices.Contains(starved, l.Workflow) {
			w.ran, w.early, w.withheld = 0, 0, w.planned
		}
		r.Low, r.High = min(r.Low, w.ran/w.planned), min(r.High, max(w.planned-w.withheld, w.ran)/w.planned)
		mayHaveRun, isPlanned, isStalled = min(mayHaveRun, (w.ran+w.early)/w.planned), true, isStalled || w.isStalled
	}
	if !hasShards(p.result) { // Only a final result has the plans of the workflows.
		r, isPlanned = threshold.Range{High: 1}, true
	}
	r.Low = float64(r.Low * (1 - p.lateShare())) // Counts cannot show that a workflow has started late.
	verdict := c.Verdict(r)
	if !isPlanned || verdict == threshold.Holds && p.Counts.Sent() == 0 && r.Low == r.High {
		return out
	}
	out.Verdict, out.Range = verdict, rangeOf(c.Figure, r)
	if verdict == threshold.Holds && p.Counts.Sent() == 0 { // Its requests may have been lost.
		out.Verdict = threshold.Undecided
	}
	if out.Verdict == threshold.Undecided {
		// With accept_lost, lost load leaves a failure intact.
		acceptsLoss := p.result.AcceptLost && !c.WantsWorse() &&
			c.Verdict(threshold.Range{Low: r.Low, High: mayHaveRun}) == threshold.Crossed
		if u, found := p.causeOfShare(isStalled, acceptsLoss); found {
			out.Seen, out.Cause, out.Meaning = formatRange(c.Figure, r), u.cause, u.text
			return out
		}
		out.Verdict = threshold.Crossed
	}
	out.Seen, out.Margin = formatFigure(c.Figure, r.Low), margin(c.Figure, r.Low, c.Limit)
	return out
}

// causeOfShare returns why a share is undecided. It finds nothing if all that is missing is an accepted loss.
func (p *part) causeOfShare(isStalled, acceptsLoss bool) (_ uncertainty, found bool) {
	all := uncertainties()
	for _, u := range all {
		g, isTolerated := u.find(p)
		isMissing := g.Sent > 0 || g.Shorter > 0 || g.Ended.Sent() > 0 || u.cause == causeStall && isStalled
		isAccepted := acceptsLoss && u.code == exitcode.Incomplete && (isTolerated || u.cause != causeEnded)
		if isMissing && !isAccepted {
			return u, true
		}
	}
	return all[slices.IndexFunc(all, func(u uncertainty) bool { return u.cause == causeLost })], !acceptsLoss
}

// carriedOver returns how many of a condition's measured requests belong to iterations that have begun in the warm-up.
// Without them, the rate of an open plan is the share of its arrivals that reach each step, times its planned rate.
func (e *Ending) carriedOver(c *threshold.Condition, known *evidence) (n uint64) {
	for _, t := range known.measured.Totals() {
		isOpen := func(p results.Plan) bool { return p.Workflow == t.Workflow && !p.Closed }
		whole := workflowsOf(known.result, t.Workflow)
		if known.warmUp == 0 || len(whole) == 0 || !known.result.State.Terminal() ||
			!slices.ContainsFunc(e.Plan, isOpen) || !c.Of.Includes(t.Datacenter, t.Workflow) {
			continue
		}
		for i := range t.Tally.Steps {
			switch s := &t.Tally.Steps[i]; {
			case !c.StepsIn(t.Workflow).Has(s.Name):
			case len(known.result.Lost) > 0: // The estimate would include the steps of a lost worker's last iterations.
				n += s.Carried
			default:
				n += max(s.Carried, estimateCarried(s, t.Tally, whole[0], known.course.Steps(t.Workflow)))
			}
		}
	}
	return n
}

// estimateCarried returns the measured requests of a step beyond those that the measured iterations explain. It stands
// in for stats.Step.Carried in results of an earlier release, whose workers count neither that nor polls and renewals.
func estimateCarried(s *stats.Step, measured *stats.Tally, whole *protocol.WorkflowResult, plan []series.Step) uint64 {
	at := slices.IndexFunc(plan, func(p series.Step) bool { return p.Name == s.Name })
	i := slices.IndexFunc(whole.Steps, func(w stats.Step) bool { return w.Name == s.Name })
	if at < 0 || i < 0 || whole.Steps[i].Counts.Settled+whole.Totals.Renewals > 0 {
		return 0
	}
	each := float64(whole.Steps[i].Counts.Sent()) / max(reaching(whole.Totals, whole.Steps, plan[:at]), 1)
	return subOrZero(s.Counts.Sent(), uint64(reaching(measured.Counts, measured.Steps, plan[:at])*max(each, 1)))
}

// reaching returns how many iterations at most have come past the steps before a step: all that have not failed, and
// as many failed ones as the other steps have errors.
func reaching(iterations stats.Counts, steps stats.Steps, before []series.Step) float64 {
	var later uint64
	for i := range steps {
		if !slices.ContainsFunc(before, func(p series.Step) bool { return p.Name == steps[i].Name }) {
			later += steps[i].Counts.Errors()
		}
	}
	return float64(iterations.OK + iterations.Interrupted + iterations.NoResources + min(iterations.Errors(), later))
}
