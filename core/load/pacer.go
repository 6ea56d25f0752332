package load

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Pacer tells an engine when the arrivals of a plan are due. The schedule is absolute: what is due depends only on the
// clock, not on earlier calls, so a late caller catches up in one burst and no arrival is lost. Only one task may use a
// Pacer.
//
// Arrivals are lost only if the pacer learns too late of a change of the plan. The arrivals that the change adds in the
// past are skipped: a burst of them would be a load that nobody has asked for. If the pacer is ahead of the new plan,
// it waits for the plan: no arrival is taken twice.
type Pacer struct {
	schedule *schedule
	start    core.Instant
	next     uint64 // index of the next arrival
	total    uint64 // number of arrivals in the plan

	of      *Assignment   // the assignment that is paced; its function Changes returns the changes of the plan
	elapsed time.Duration // time since start at the last call of Due
}

// changeInterval is the longest that an engine waits before it looks for changes of its plan.
const changeInterval = 100 * time.Millisecond

// NewPacer returns a pacer at the first arrival of plan, which starts at start.
func NewPacer(plan Plan, start core.Instant) *Pacer {
	s := newSchedule(plan)
	return &Pacer{schedule: s, start: start, total: s.arrivals(), of: &Assignment{}}
}

// Due returns how many arrivals are due at now and not yet taken. It follows new changes of the plan.
func (p *Pacer) Due(now core.Instant) uint64 {
	if p.of.Changes != nil && !p.Finished() {
		if changes := p.of.Changes(p.next); len(changes) > len(p.schedule.plan.Changes) {
			// The change counts as known at most changeInterval after the previous call. Any further delay is the
			// caller's own, so arrivals that became due during it are sent late, and not skipped.
			p.follow(changes, min(now.Sub(p.start), p.elapsed+changeInterval))
		}
	}
	p.elapsed = now.Sub(p.start)
	due := p.schedule.due(p.elapsed)
	return due - min(due, p.next)
}

// follow applies changes to the plan. It skips the arrivals that they add before known, the elapsed time at which the
// pacer learned of them.
func (p *Pacer) follow(changes []Change, known time.Duration) {
	plan, before := p.schedule.plan, max(p.next, p.schedule.due(known))
	plan.Changes = changes
	p.schedule = newSchedule(plan)
	p.total = p.schedule.arrivals()
	p.Skip(max(p.schedule.due(known), before) - before)
}

// Take takes the next arrival and returns its planned instant. An arrival must be left.
func (p *Pacer) Take() core.Instant {
	at := p.At()
	p.next++
	return at
}

// At returns the planned instant of the next arrival, or the end of a changed plan that has no arrival left. The pacer
// must not be Finished.
func (p *Pacer) At() core.Instant {
	if p.next >= p.total {
		return p.start.Add(p.schedule.plan.Duration)
	}
	return p.start.Add(p.schedule.at(p.next))
}

// Number returns the number of the next arrival in the whole plan: see Plan.Number. An arrival must be left. Number
// adds Assignment.Ahead, the arrivals that earlier attempts may have sent beyond the plan, so that no number is used
// twice.
func (p *Pacer) Number() uint64 { return p.schedule.plan.Number(p.next + p.of.Ahead) }

// Wait returns the time from now until Due is to be called again: until the next arrival is due, or less if the plan
// may be changed. It is zero or less if an arrival is due already.
func (p *Pacer) Wait(now core.Instant) time.Duration {
	if p.of.Changes != nil {
		return min(p.At().Sub(now), changeInterval)
	}
	return p.At().Sub(now)
}

// Finished reports whether every arrival was taken, and no change can add any.
func (p *Pacer) Finished() bool {
	return p.next >= p.total && (!p.schedule.plan.Changed() || p.elapsed >= p.schedule.plan.Duration)
}

// Skip skips the next n arrivals, which must exist.
func (p *Pacer) Skip(n uint64) { p.next += n }
