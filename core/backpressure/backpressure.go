// Package backpressure derives a level from the fill of bounded buffers, and sending intervals from a level.
//
//	NONE      below 70 %   report and push at the configured interval
//	THROTTLE  from 70 %    intervals double
//	BATCH     from 85 %    intervals are five times as long; workers flush every fourth window
//	REJECT    from 95 %    periodic statistics are withheld; nothing else ever is
//
// A level rises at once and falls only when the fill is ten points below the threshold that raised it, so
// that a buffer that hovers around a threshold does not make it flap. The level of several buffers, or of
// several nodes, is their maximum. A level restrains only low-priority messages. Results, status,
// acknowledgements and the last flush of a worker are never withheld, and withheld messages are kept, not dropped.
//
// A Gauge belongs to one task. Everything else here is a pure function.
package backpressure

import "time"

// Level says how much an overloaded receiver asks its senders to slow down.
type Level uint8

// The levels, lowest first.
const (
	None Level = iota
	Throttle
	Batch
	Reject
)

func (l Level) String() string {
	switch l {
	case None:
		return "NONE"
	case Throttle:
		return "THROTTLE"
	case Batch:
		return "BATCH"
	case Reject:
		return "REJECT"
	}
	return "level?"
}

// Known reports whether this version knows the level. A peer's unknown level counts as Reject.
func (l Level) Known() bool { return l <= Reject }

// Interval returns how long a periodic task waits at this level, when it waits base at None. At Reject it is as
// long as at Batch: the task wakes, checks the level, and sends nothing.
func (l Level) Interval(base time.Duration) time.Duration {
	switch l {
	case None:
		return base
	case Throttle:
		return 2 * base
	default:
		return 5 * base
	}
}

// These are the fill ratios at which the levels begin, and how far the fill must fall below such a ratio to end the
// level.
const (
	throttleFill = 0.70
	batchFill    = 0.85
	rejectFill   = 0.95
	hysteresis   = 0.10
)

func (l Level) threshold() float64 {
	switch l {
	case None:
		return 0
	case Throttle:
		return throttleFill
	case Batch:
		return batchFill
	default:
		return rejectFill
	}
}

// Gauge remembers the level in force, for the hysteresis.
type Gauge struct{ level Level }

// Level returns the level in force.
func (g *Gauge) Level() Level { return g.level }

// Read takes a new fill, 0 to 1, and returns the level now in force.
func (g *Gauge) Read(fill float64) Level {
	for g.level < Reject && fill >= (g.level+1).threshold() {
		g.level++
	}
	for g.level > None && fill < g.level.threshold()-hysteresis {
		g.level--
	}
	return g.level
}
