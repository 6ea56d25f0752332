package sim

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/strictmath"
)

// Latency is the distribution of a packet's travel time: never less than Least, and above that as Shape says.
// A packet's latency is one recorded choice among 256 levels, where level 0 is Least: the default answer is
// the shortest latency.
type Latency struct {
	Least  time.Duration // the minimum latency; not negative
	Spread time.Duration // how far the shape reaches beyond Least (see Shape); not negative
	Shape  Shape
}

// Shape is the distribution of latencies above the minimum.
type Shape uint8

// The shapes, and what Spread means in each.
const (
	Constant    Shape = iota // always Least; Spread is not used
	Uniform                  // uniform over [Least, Least+Spread]
	Exponential              // Least plus an exponential distribution of mean Spread, cut at its 99.8th percentile
	// Least plus a log-logistic time with the median Spread, p90 at 9 and p99 at 100 times Spread.
	LongTailed
)

func (s Shape) String() string {
	names := [...]string{"constant", "uniform", "exponential", "long-tailed"}
	if int(s) < len(names) {
		return names[s]
	}
	return "shape?"
}

// ConstantLatency gives every packet the latency d.
func ConstantLatency(d time.Duration) Latency { return Latency{Least: d} }

// UniformLatency distributes latencies uniformly over [minimum, maximum].
func UniformLatency(minimum, maximum time.Duration) Latency {
	return Latency{Least: minimum, Spread: maximum - minimum, Shape: Uniform}
}

// ExponentialLatency is minimum plus an exponentially distributed time with the given mean.
func ExponentialLatency(minimum, mean time.Duration) Latency {
	return Latency{Least: minimum, Spread: mean, Shape: Exponential}
}

// LongTailLatency is at most minimum plus median for half of the packets, and hundreds of times that for a few.
func LongTailLatency(minimum, median time.Duration) Latency {
	return Latency{Least: minimum, Spread: median, Shape: LongTailed}
}

// latencyLevels is the number of steps into which a distribution is divided. Two packets often get the same
// level, which is intended: simultaneous arrivals expose races.
const latencyLevels = 256

// at returns the latency of a level: the quantile level/latencyLevels. It never decreases as the level increases.
func (l Latency) at(level int) time.Duration {
	switch l.Shape {
	case Uniform:
		return l.Least + l.Spread*time.Duration(level)/(latencyLevels-1)
	case Exponential:
		q := float64(level) / latencyLevels
		return l.Least + time.Duration(-strictmath.Log(1-q)*float64(l.Spread))
	case LongTailed: // the log-logistic's quantile with shape 1 is median * q/(1-q)
		return l.Least + l.Spread*time.Duration(level)/time.Duration(latencyLevels-level)
	}
	return l.Least
}

// longest returns the latency of the highest level.
func (l Latency) longest() time.Duration { return l.at(latencyLevels - 1) }

// isDrawn reports whether a latency needs a choice.
func (l Latency) isDrawn() bool { return l.Shape != Constant && l.Spread > 0 }

func (l Latency) String() string {
	if !l.isDrawn() {
		return l.Least.String()
	}
	return fmt.Sprintf("%v+%v %v", l.Least, l.Spread, l.Shape)
}

// maxLatency bounds Least and Spread, so that no level of a long tail overflows.
const maxLatency = time.Hour

func (l Latency) validate(field string) error {
	switch {
	case l.Least < 0 || l.Least > maxLatency:
		return fmt.Errorf("sim: config: %s.Least is %v: want 0 to %v", field, l.Least, maxLatency)
	case l.Spread < 0 || l.Spread > maxLatency:
		return fmt.Errorf("sim: config: %s.Spread is %v: want 0 to %v", field, l.Spread, maxLatency)
	case l.Shape > LongTailed:
		return fmt.Errorf("sim: config: %s.Shape is %d: want 0 to %d", field, l.Shape, LongTailed)
	}
	return nil
}
