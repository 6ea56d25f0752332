package worker

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
)

// levelRules checks that a worker reports as often as its manager's backpressure level allows, and no more often. It
// takes the level from the messages, and not from the worker.
//
// A level reaches the streams task by a queue, which may be full. So the rules know only a range of the levels that may
// be in force. The range shrinks to one level when a reply has certainly been handled, and nothing has contradicted it.
type levelRules struct {
	lowest, highest backpressure.Level

	reply    replyState
	replied  backpressure.Level // the level of that reply
	refusals uint64             // the commands that the queue had refused when the reply came

	lastReport   core.Instant
	lastPeriodic core.Instant // of entries of running attempts; 0 before the first
	mayContinue  bool         // a report was full, so the rest of its entries may follow at once
}

// replyState says how far the latest reply to a heartbeat is on its way to the streams task.
type replyState uint8

const (
	replyUseless replyState = iota // there is none, or another level has come since
	replyArrived
	replyQueued // the heartbeat task has passed it on, because it makes its next call
)

// windowsBetween has the number of windows from one periodic report to the next, by the level.
var windowsBetween = [...]time.Duration{backpressure.None: 0, backpressure.Throttle: 2, backpressure.Batch: 4}

// received notes the level of a message.
func (l *levelRules) received(level backpressure.Level) {
	level = min(level, backpressure.Reject)
	l.lowest, l.highest = min(l.lowest, level), max(l.highest, level)
	if level != l.replied {
		l.reply = replyUseless
	}
}

// acknowledged notes the level of a reply that the worker must follow.
func (l *levelRules) acknowledged(level backpressure.Level, refusals uint64) {
	if l.reply == replyUseless || l.refusals != refusals {
		l.reply, l.replied, l.refusals = replyArrived, min(level, backpressure.Reject), refusals
	}
}

// calling notes that the heartbeat task makes a call.
func (l *levelRules) calling() {
	if l.reply == replyArrived {
		l.reply = replyQueued
	}
}

// idle notes that the streams task has run all its commands.
func (l *levelRules) idle(refusals uint64) {
	if l.reply == replyQueued && l.refusals == refusals {
		l.lowest, l.highest = l.replied, l.replied
	}
}

// gathered checks the attempts whose entries the worker has chosen for a report, which may be none.
func (r *rules) gathered(now core.Instant, chosen []*attempt, full bool) {
	if r == nil {
		return
	}
	l, window := &r.level, time.Minute
	for _, a := range r.w.attempts {
		window = min(window, a.windows.Size)
	}
	isOverdue := l.highest < backpressure.Reject && now.Sub(l.lastReport) >= windowsBetween[l.highest]*window
	for _, a := range r.w.attempts {
		switch {
		case full || slices.Contains(chosen, a) || !a.outbox.Sendable(time.Duration(now)):
		case a.hasEnded():
			r.Fail("no level withholds the last entries of an attempt", "%v has entries at %v", a, l.highest)
		case isOverdue:
			r.Fail("a worker withholds entries only for a level", "%v has entries, %v after the last report at %v", a,
				now.Sub(l.lastReport), l.highest)
		}
	}
	if running := slices.IndexFunc(chosen, func(a *attempt) bool { return !a.hasEnded() }); running >= 0 {
		switch since := now.Sub(l.lastPeriodic); {
		case l.lowest == backpressure.Reject:
			r.Fail("a worker sends no periodic entries at REJECT", "it sends those of %v", chosen[running])
		case !l.mayContinue && l.lastPeriodic > 0 && since < windowsBetween[l.lowest]*window-window/2:
			r.Fail("a level spaces the periodic reports of a worker", "%v is reported %v after the last report at %v, "+
				"with windows of %v", chosen[running], since, l.lowest, window)
		case !l.mayContinue:
			l.lastPeriodic = now
		}
		l.mayContinue = false
	}
	l.mayContinue = l.mayContinue || full
	if len(chosen) > 0 {
		l.lastReport = now
	}
}
