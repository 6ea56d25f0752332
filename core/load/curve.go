package load

import (
	"math"
	"math/bits"
	"sort"
	"time"
)

// curve is the cumulative load of a plan whose rate changes: the area under its rate. Areas are integers in halves
// of an arrival divided by Rate.Per, a unit in which every stage ends at a whole number:
//
//	area of a stage = (From + To) * For
//
// so that nothing is rounded from one stage to the next. Only within a ramp an area is rounded up, to less than
// 1/1000000 of an arrival.
type curve struct {
	unit   uint64 // the area of one arrival: 2 * Rate.Per
	stages []segment
	total  uint128       // the area of all stages
	ends   time.Duration // the end of the last stage
}

// segment is a stage, with its start time and the total area of the stages before it.
type segment struct {
	Stage
	begins time.Duration
	before uint128
}

// newCurve returns the curve of a whole plan. A constant rate is one stage.
func newCurve(p Plan) *curve {
	stages := p.Stages
	if len(stages) == 0 {
		stages = []Stage{{From: p.Rate.Count, To: p.Rate.Count, For: p.Duration}}
	}
	c := &curve{unit: 2 * uint64(p.Rate.Per), stages: make([]segment, len(stages))}
	for i, s := range stages {
		c.stages[i] = segment{Stage: s, begins: c.ends, before: c.total}
		c.total = c.total.add(product{s.From + s.To, uint64(s.For)}.value())
		c.ends += s.For
	}
	return c
}

// area returns the area before an elapsed time, which is 0 to the end of the plan.
func (c *curve) area(elapsed time.Duration) uint128 {
	next := sort.Search(len(c.stages), func(i int) bool { return c.stages[i].begins > elapsed })
	s := &c.stages[next-1]
	return s.before.add(s.area(uint64(elapsed - s.begins)))
}

// when is the inverse of area: it returns the latest elapsed time t at which c.area(t) does not exceed the given area.
// If that area is reached at the start of a pause, the result is the end of the pause.
func (c *curve) when(area uint128) time.Duration {
	next := sort.Search(len(c.stages), func(i int) bool { return area.less(c.stages[i].before) })
	s := &c.stages[next-1]
	return s.begins + time.Duration(s.when(area.sub(s.before)))
}

// area returns the area of the first t nanoseconds of the stage, rounded up:
//
//	t * (2*From*For + (To-From)*t) / For
func (s *segment) area(t uint64) uint128 {
	if s.From == s.To {
		return product{2 * s.From, t}.value()
	}
	rate := product{2 * s.From, uint64(s.For)}.value()
	if s.To > s.From {
		rate = rate.add(product{s.To - s.From, t}.value())
	} else {
		rate = rate.sub(product{s.From - s.To, t}.value())
	}
	return rate.mulDivUp(t, uint64(s.For))
}

// when returns the largest t, within the stage, for which s.area(t) is at most area. It searches near an estimate: the
// estimate only affects how long the search takes, so the result does not depend on how a CPU rounds.
func (s *segment) when(area uint128) uint64 {
	last := uint64(s.For) - 1
	if s.From == s.To {
		if s.From == 0 {
			return last
		}
		return min(last, area.div(2*s.From))
	}
	fits := func(t uint64) bool { return !area.less(s.area(t)) }
	low, high := uint64(0), last+1 // the area at low fits, the area at high does not
	for t, step := s.estimate(area), uint64(1); ; step *= 2 {
		if fits(t) {
			low = t
			t = min(t+step, last+1)
			if t >= high {
				break
			}
		} else {
			high = t
			t -= min(t, step)
			if t <= low {
				break
			}
		}
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; fits(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// estimate solves area(t) = area in floating point, for a ramp.
func (s *segment) estimate(area uint128) uint64 {
	from, slope, sum := float64(s.From), (float64(s.To)-float64(s.From))/float64(s.For), area.float()
	t := sum / (from + math.Sqrt(max(0, float64(from*from)+float64(slope*sum))))
	if !(t > 0) {
		return 0
	}
	return uint64(min(t, float64(s.For-1)))
}

// uint128 is an unsigned number of 128 bits. The bounds of a plan keep every result below 2^93.
type uint128 struct{ hi, lo uint64 }

func (u uint128) less(v uint128) bool { return u.hi < v.hi || u.hi == v.hi && u.lo < v.lo }

func (u uint128) add(v uint128) uint128 {
	lo, carry := bits.Add64(u.lo, v.lo, 0)
	return uint128{u.hi + v.hi + carry, lo}
}

func (u uint128) sub(v uint128) uint128 {
	lo, borrow := bits.Sub64(u.lo, v.lo, 0)
	return uint128{u.hi - v.hi - borrow, lo}
}

func (u uint128) float() float64 { return float64(u.hi)*(1<<64) + float64(u.lo) }

// div divides by d, rounding down. A quotient that exceeds 64 bits becomes math.MaxUint64.
func (u uint128) div(d uint64) uint64 {
	if u.hi >= d {
		return math.MaxUint64
	}
	quotient, _ := bits.Div64(u.hi, u.lo, d)
	return quotient
}

// divUp divides by d, rounding up.
func (u uint128) divUp(d uint64) uint64 {
	if u.hi >= d {
		return math.MaxUint64
	}
	quotient, rest := bits.Div64(u.hi, u.lo, d)
	if rest > 0 {
		quotient++
	}
	return quotient
}

// mul returns the three words of u * m.
func (u uint128) mul(m uint64) (high, middle, low uint64) {
	carried, low := bits.Mul64(u.lo, m)
	high, middle = bits.Mul64(u.hi, m)
	middle, carry := bits.Add64(middle, carried, 0)
	return high + carry, middle, low
}

// mulDivUp returns u * m / d, rounded up. The result must be below 2^128.
func (u uint128) mulDivUp(m, d uint64) uint128 {
	high, middle, low := u.mul(m)
	hi, rest := bits.Div64(high, middle, d)
	lo, rest := bits.Div64(rest, low, d)
	result := uint128{hi, lo}
	if rest > 0 {
		result = result.add(uint128{lo: 1})
	}
	return result
}
