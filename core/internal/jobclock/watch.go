package jobclock

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Pulse is a node's monotonic clock at its response to a heartbeat.
type Pulse struct {
	Source uint64 // identifies the clock: pulses of different sources cannot be compared
	At     core.Instant
	Lost   time.Duration // the total time for which the node knows that this clock was suspended
}

// Fields implements wire.Message.
func (p *Pulse) Fields(c *wire.Coder) {
	c.Uint64(1, &p.Source)
	wire.Int(c, 2, &p.At)
	c.Duration(3, &p.Lost)
}

// Watch compares the pulses of a peer with this node's monotonic clock, to detect that this clock has stood still, as
// it does while a machine is suspended. The wall clock cannot show that, since it also jumps when it is set. One task
// owns a Watch.
type Watch struct {
	last           Pulse
	sent, answered core.Instant  // when the last pulse's heartbeat was sent, and when the response came
	peerAlone      time.Duration // how long only the peer's clock has stood still, minus what the peer has reported
}

// maxDrift bounds clock drift: over a duration d, two running clocks diverge by less than d/maxDrift.
const maxDrift = 4

// Take records the pulse in the response to a heartbeat. It returns for how long this node's clock has certainly stood
// still since the last pulse, or 0 if that is less than MinReported (one second).
func (w *Watch) Take(p Pulse, sent, answered core.Instant) (lost time.Duration) {
	if p.Source == 0 {
		return 0
	}
	before := *w
	*w = Watch{last: p, sent: sent, answered: answered}
	if p.Source != before.last.Source {
		return 0
	}
	passed, shortest, longest := p.At.Sub(before.last.At), sent.Sub(before.answered), answered.Sub(before.sent)
	w.peerAlone = before.peerAlone
	switch {
	case passed-longest >= MinReported+longest/maxDrift:
		lost = passed - longest
	case shortest-passed >= MinReported/2:
		w.peerAlone += longest - passed
	}
	// If the peer has lost time without falling behind this node, both were suspended together.
	reported := p.Lost - before.last.Lost
	if reported-w.peerAlone >= MinReported {
		lost += reported - w.peerAlone
	}
	w.peerAlone = max(w.peerAlone-reported, 0)
	return lost
}

// Behind returns for how long a node's clock has stood still, or 0. t is a time that the job has certainly reached. own
// is the job's time according to the node's clock, which was set age ago. wallStep is the size of the last jump of the
// node's wall clock since then, or 0.
//
// A difference between t and own has two other possible causes: a monotonic clock may drift, and t may be wrong unless
// t.Measured is set. If either could explain the difference, it counts only if the wall clock has jumped, too.
func (t JobTime) Behind(own stats.Time, age, wallStep time.Duration) time.Duration {
	lost := t.Earliest.Sub(own)
	switch {
	case !t.Measured:
		lost = min(lost, wallStep)
	case wallStep == 0 && lost < MinReported+age/maxDrift:
		return 0
	}
	if lost < MinReported {
		return 0
	}
	return lost
}

// Add returns the bounds (the earliest and the latest possible time) of a clock that is ahead by d.
func (b Bounds) Add(d time.Duration) Bounds {
	return Bounds{stats.NewClock(b.earliest.At(d), 0), stats.NewClock(b.latest.At(d), 0), b.known, b.measured}
}

// DescribeLoss returns the warning of a node whose clock has stood still.
func DescribeLoss(lost time.Duration) string {
	return fmt.Sprintf("this machine was suspended: its clock has stood still for %v", lost.Round(100*time.Millisecond))
}
