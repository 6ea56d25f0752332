package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/sim/check"
)

// This file draws the faults and the user's actions for a simulated `windtunnel run` (see runPlan). Events with
// independent random times would seldom coincide. So only the first fault gets an independent time, and further faults
// and the user's actions are timed relative to it.

// aim is a moment relative to the first outage.
type aim string

const (
	within        aim = "within the first outage"
	atItsStart    aim = "at its start"
	atItsEnd      aim = "at its end"
	inRecovery    aim = "in the recovery"
	afterRecovery aim = "after the recovery"
)

// maxClasses limits the number of fault classes in a run, so that faults of the same class also coincide.
const maxClasses = 3

// drawTime draws one of aims, and a time that fits it. label names the event in the run's choices.
func (p planner) drawTime(label string, aims []aim) (aim, time.Duration) {
	first := p.faults[0]
	at, end := first.at, first.at+first.lasts
	where := drawOr(p, label+" comes", aims, within, within, atItsStart, atItsEnd, atItsEnd, inRecovery, inRecovery)
	switch where {
	case within:
		at += time.Duration(float64(first.lasts) * check.Draw(p.run, label+" comes at the share", 0.3, 0.1, 0.5, 0.9))
	case atItsStart:
		at += seconds(check.Draw(p.run, label+" follows the start by", 0, -0.004, -0.05, -1))
	case atItsEnd:
		at = end + seconds(check.Draw(p.run, label+" follows the end by", -0.05, 0, 0.004, 0.05))
	case inRecovery:
		at = end + seconds(check.Draw(p.run, label+" follows the end after", 4, 0.3, 1, 2, 6))
	case afterRecovery:
		at = end + seconds(redeliveryMargin) // by then, buffered measurements have reached the gate
	}
	return where, max(at, 0)
}

// drawFaults draws the sequence of faults. In a harsh run, outages may last so long that load or measurements are lost.
func (p planner) drawFaults() {
	isHarsh := p.oneIn("outages may exceed their limits", p.preset.harshOdds)
	switch {
	case p.preset.isCalm: // no faults
	// P.nearLimit is unset, so the plan does not test the limit of a timeout; see approachLimit.
	case p.nearLimit.fields == "":
		p.drawFirstFault(isHarsh)
	default:
		p.approachLimit(isHarsh)
		if len(p.faults) == 0 && !isHarsh { // No harmless fault fits the limit, and other scenarios have the calm runs.
			isHarsh = true
			p.approachLimit(isHarsh)
		}
	}
	for n := range drawOr(p, "further faults", p.preset.furtherFaults, 0, 0, 1, 2) {
		if len(p.faults) == 0 {
			return
		}
		label := "fault " + oneBased(n+1)
		f := p.drawPlace(label)
		var where aim
		where, f.at = p.drawTime(label, p.preset.aims)
		f.lasts = seconds(drawOr(p, label+" lasts", p.preset.furtherLengths, 0, 1, 4, 8))
		switch first := p.faults[0]; {
		case !check.Draw(p.run, label+" is as long as the first", false, true):
		case where == within || where == atItsStart:
			f.lasts = first.at + first.lasts - f.at
		case where == afterRecovery:
			f.lasts = first.lasts
		}
		classes := p.classes()
		isFull := len(classes) == maxClasses || check.Draw(p.run, label+" repeats a class", false, false, true) &&
			len(p.preset.furtherKinds) == 0
		isOfClass := func(f fault) bool { return !isFull || slices.Contains(classes, f.class) }
		p.addFault(label, f, p.preset.furtherKinds, isOfClass, isHarsh)
	}
}

func (p planner) drawFirstFault(isHarsh bool) {
	f, duration := p.drawPlace("fault 1"), p.file.Duration.Seconds()
	f.at = seconds(drawOr(p, "fault 1 begins after", p.preset.begins, 3, 3, 0, 1, 6, duration/2, duration-1, duration))
	if f.at > 0 { // Arrivals, windows and heartbeats all come at whole seconds.
		f.at += seconds(check.Draw(p.run, "fault 1 is shifted by", 0, 0.02, 0.06, 0.11, 0.22, 0.55))
	} else if len(p.preset.begins) == 0 {
		// The anchor is the moment of the job from which the times of faults count: the start of its load, the opening
		// of its first attempt, or its submission.
		p.anchor = check.Draw(p.run, "fault 1 follows", atLoad, atOpening, atSubmission)
	}
	lengths := []float64{8, 0.1, 2, 4, 8, 20}
	if isHarsh {
		lengths = []float64{8, 18, 18, 40, 70}
	}
	f.lasts = seconds(drawOr(p, "fault 1 lasts", p.preset.lengths, lengths...))
	p.addFault("fault 1", f, p.preset.first, func(fault) bool { return true }, isHarsh)
}

// approachLimit draws a first fault that ends just in time for p.nearLimit, or just too late. A limit is a
// configured duration, such as a timeout; see run_limits.go. Its margin is the part that the recovery needs.
//
// aimsAt says which measurements or links the fault must interrupt.
func (p planner) approachLimit(isHarsh bool) {
	length, aimsAt := p.nearLimit.value-p.nearLimit.margin, p.nearLimit.countedOutages
	if p.nearLimit.margin == 0 || isHarsh {
		length = p.nearLimit.value + check.Draw(p.run, "fault 1 exceeds the limit by", 0.05, -0.05, -0.6, 0.6, 2)
	}
	// If the limit leaves no time for a recovery, inject a fault that the limit does not count, which must not change
	// the result either.
	switch {
	case len(p.preset.lengths) > 0:
		length = check.Draw(p.run, "fault 1 lasts", p.preset.lengths...)
	case length <= 0 && aimsAt == oneWorker:
		dead := limits()[1].adjustedTo(p.shape) // the time after which a worker counts as dead
		length, aimsAt = dead.value-dead.margin, straggling
	case length <= 0:
		length, aimsAt = check.Draw(p.run, "fault 1 lasts", 24., 5, 10, 20), rejection
	}
	f := p.drawPlace("fault 1")
	f.at = p.file.Duration / 100 * time.Duration(check.Draw(p.run, "faults begin at percent", 10, 10, 0, 50, 90, 100))
	f.lasts, p.anchor = seconds(length), atSubmission
	p.addFault("fault 1", f, p.preset.first, func(f fault) bool {
		if p.preset.leavesOut != nil && p.preset.leavesOut(p.nearLimit, f.faultKind) {
			return false
		}
		if f.resumesDrops() {
			f.lasts -= seconds(detourMargin) // reconnecting takes this much longer
		}
		return f.interrupts&aimsAt != 0 && (isHarsh || p.costsNothing(f))
	}, isHarsh)
}

// drawPlace draws a fault without its kind and its times.
func (p planner) drawPlace(label string) fault {
	f := fault{
		near: place{
			dc:     check.Draw(p.run, label+" is in", 0, p.shape.Datacenters-1),
			worker: check.Draw(p.run, label+" is near", 0, 0, p.shape.Workers-1),
		},
		isReversed: check.Draw(p.run, label+" is of the other direction", false, true),
	}
	if p.nearLimit.fields != "" || p.oneIn(label+" pauses and returns", 4) {
		// The fault is intermittent: it pauses at these fractions of its length, each time for f.gap.
		f.pausePoints = check.Draw(p.run, label+" has pieces until", nil, []float64{0.6}, []float64{0.4},
			[]float64{0.1, 0.5, 0.8})
		f.gap = seconds(check.Draw(p.run, label+" pauses for", 0, 0, 0.004, 0.2, 1))
	}
	return f
}

// addFault draws the kind of f, and adds f to the plan. It considers the kinds that are in names, that the cluster can
// have, and that isWanted accepts. Unless the run is harsh, it shortens f until no load or measurement may be lost
// (costsNothing), or leaves f out.
func (p planner) addFault(label string, f fault, names []faultName, isWanted func(fault) bool, isHarsh bool) {
	if len(names) == 0 {
		// Workers are lost only in harsh runs, where results may be lost too; see canHave.
		names = append(faultClasses(), workerLosses, workerLosses)
	}
	possible := slices.DeleteFunc(faultKinds(), func(k faultKind) bool {
		f.faultKind = k
		return !slices.ContainsFunc(names, k.is) || !p.canHave(k, isHarsh) || !isWanted(f)
	})
	names = slices.DeleteFunc(slices.Clone(names), func(name faultName) bool {
		return !slices.ContainsFunc(possible, func(k faultKind) bool { return k.is(name) })
	})
	if len(names) == 0 {
		return
	}
	name := check.Draw(p.run, label+" is one of", names...)
	possible = slices.DeleteFunc(possible, func(k faultKind) bool { return !k.is(name) })
	f.faultKind = check.Draw(p.run, label, possible...)
	if f.movesClock {
		f.clock = p.drawClock(label)
	}
	for _, lasts := range []time.Duration{f.lasts, f.lasts - seconds(detourMargin), f.lasts / 2, f.lasts / 4, 0} {
		f.lasts = max(lasts, 0)
		if isHarsh || p.costsNothing(f) {
			p.faults = append(p.faults, f)
			return
		}
	}
}

// canHave reports whether a fault of kind k can be added to the plan.
func (p planner) canHave(k faultKind, isHarsh bool) bool {
	switch k.class {
	case callFaults: // A World allows only one injection of faults at call sites.
		return !slices.Contains(p.classes(), callFaults)
	case workerLosses:
		return isHarsh
	}
	return (!k.needsLedger || p.shape.Durable()) && (!k.needsGates || p.shape.Gates > 0)
}

// classes returns the classes of the faults so far.
func (p *runPlan) classes() (all []faultName) {
	for _, f := range p.faults {
		if !slices.Contains(all, f.class) {
			all = append(all, f.class)
		}
	}
	return all
}

// costsNothing reports whether the job must keep its verdict under the faults so far and one more. A plan that
// approaches a limit must also keep its time series.
func (p planner) costsNothing(more fault) bool {
	h := p.newHistory()
	h.dispatched(0)
	if p.has[sequel] { // a second workflow starts when the first has ended
		h.dispatched(p.file.Duration)
	}
	for _, f := range append(slices.Clip(p.faults), more) {
		h.outages = append(h.outages, f.outage(f.at, p.shape))
	}
	slices.SortStableFunc(h.outages, func(a, b interval) int { return cmp.Compare(a.From, b.From) })
	x := h.expected()
	return !x.MayLose && (p.nearLimit.fields == "" || !x.Holes)
}

// userAction is what a user does to a running job.
type userAction string

const (
	noAction        userAction = "nothing"
	setsRate        userAction = "a new rate"
	pausesBriefly   userAction = "a pause"
	pausesForGood   userAction = "a pause without an end"
	interrupts      userAction = "an interrupt"
	cancels         userAction = "a cancellation"
	cancelsOtherJob userAction = "a cancellation of the other job"
	aborts          userAction = "an aborting threshold" // the user does nothing, but the target stops responding
)

type plannedAction struct {
	what   userAction
	at     time.Duration
	factor float64       // by which setsRate multiplies the rate
	lasts  time.Duration // the length of the pause, for pausesBriefly
}

// drawActions draws at most one change and one stop of a job.
func (p planner) drawActions() {
	if len(p.faults) == 0 {
		return
	}
	change := plannedAction{what: drawOr(p, "the change", p.preset.changes, noAction)}
	stop := plannedAction{what: drawOr(p, "the stop", p.preset.stops, noAction)}
	if change.what != noAction {
		_, change.at = p.drawTime("the change", p.preset.actionAims)
		change.factor = check.Draw(p.run, "the rate is multiplied by", 2, 0.5)
		change.lasts = seconds(check.Draw(p.run, "the pause lasts", 2., 8))
		p.actions = append(p.actions, change)
	}
	if stop.what == noAction {
		return
	}
	_, stop.at = p.drawTime("the stop", p.preset.actionAims)
	switch {
	case stop.what == cancels && p.has[otherJob] && check.Draw(p.run, "the other job is cancelled", false, true):
		stop.what = cancelsOtherJob
	case stop.what == aborts:
		p.target.Stalls, p.target.StallsOnly = []load.Stall{{From: stop.at, For: time.Hour}}, ""
		p.file.WarmUp = min(p.file.WarmUp, 4*time.Second)
		p.file.Thresholds = []generate.Threshold{check.Draw(p.run, "the aborting threshold",
			generate.Threshold{Figure: generate.Named("errors"), Limit: 5, Aborts: true},
			generate.Threshold{Figure: generate.Named("error_rate"), Limit: 10, Aborts: true},
			generate.Threshold{Figure: generate.Named("p95"), Limit: 500, Aborts: true})}
	}
	p.actions = append(p.actions, stop)
}
