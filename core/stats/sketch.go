package stats

import (
	"iter"
	"math"
	"math/bits"
	"time"
)

const (
	// RelativeError bounds the relative error of a Sketch's quantiles: 1 %.
	RelativeError = 0.01
	// MaxBins bounds the bins of a Sketch. They cover 1 ns to 12 years; longer durations are counted in the last bin.
	MaxBins = 2048
)

// Sketch is a distribution of durations: a DDSketch (Masson, Rim, Lee, VLDB 2019) with a relative error of 1 %, and
// the exact count, sum, minimum and maximum. The zero value is empty.
//
// The bins are the same as in Datadog's sketches-go, but the store is not: the library's counts are float64, which are
// exact only up to 2^53, and its dense store collapses low bins when the range exceeds 2,048 bins. Here counts are
// uint64 in a fixed range of bins, so a merge is an addition of integers: merging in any order or grouping gives the
// same Sketch and the same bytes.
//
// A Sketch holds at most 16 KiB. It is not safe for concurrent use; copy one with Clone.
type Sketch struct {
	bins     []uint64 // counts of bins first, first+1, ...; neither the first nor the last is 0
	first    int
	zeros    uint64 // durations of 0 or less
	count    uint64
	sumHigh  uint64 // the sum has 128 bits: at a million 10 s durations a second, 64 bits overflow in 30 min
	sumLow   uint64
	min, max time.Duration
}

// Add counts one duration. A negative one counts as 0.
func (s *Sketch) Add(d time.Duration) {
	d = max(d, 0)
	if s.count == 0 || d < s.min {
		s.min = d
	}
	s.max = max(s.max, d)
	s.count++
	var carry uint64
	s.sumLow, carry = bits.Add64(s.sumLow, uint64(d), 0)
	s.sumHigh += carry
	if d == 0 {
		s.zeros++
		return
	}
	i := min(binOf(d), MaxBins-1)
	if at := i - s.first; uint(at) < uint(len(s.bins)) {
		s.bins[at]++
		return
	}
	if cap(s.bins) == 0 {
		s.bins = make([]uint64, 0, 32) // more durations nearby are likely
	}
	s.extendBins(i, i)
	s.bins[i-s.first]++
}

// Merge adds the counts of o. If the total count would exceed 64 bits, it returns false and s is unchanged.
func (s *Sketch) Merge(o *Sketch) (ok bool) {
	count, carry := bits.Add64(s.count, o.count, 0)
	if o.count == 0 || carry != 0 {
		return carry == 0
	}
	if s.count == 0 || o.min < s.min {
		s.min = o.min
	}
	s.max = max(s.max, o.max)
	s.count = count
	s.zeros += o.zeros
	s.sumLow, carry = bits.Add64(s.sumLow, o.sumLow, 0)
	s.sumHigh += o.sumHigh + carry
	if len(o.bins) == 0 {
		return true
	}
	s.extendBins(o.first, o.first+len(o.bins)-1)
	into := s.bins[o.first-s.first:][:len(o.bins)]
	for i, n := range o.bins {
		into[i] += n
	}
	return true
}

// extendBins extends bins to include low to high. New bins at the ends are 0 until the caller counts in low and high.
func (s *Sketch) extendBins(low, high int) {
	if len(s.bins) == 0 {
		s.first = low
		if n := high - low + 1; n <= cap(s.bins) {
			s.bins = s.bins[:n]
			clear(s.bins)
		} else {
			s.bins = make([]uint64, n)
		}
		return
	}
	if below, old := s.first-low, s.bins; below > 0 {
		if n := max(below+len(old), high-low+1); n <= cap(old) {
			s.bins = old[:below+len(old)]
		} else {
			s.bins = make([]uint64, below+len(old), n)
		}
		copy(s.bins[below:], old)
		clear(s.bins[:below])
		s.first = low
	}
	if more := high - (s.first + len(s.bins) - 1); more > 0 {
		s.bins = append(s.bins, make([]uint64, more)...)
	}
}

// Count returns how many durations were counted.
func (s *Sketch) Count() uint64 { return s.count }

// Min returns the exact minimum; 0 if there are no durations.
func (s *Sketch) Min() time.Duration { return s.min }

// Max returns the exact maximum; 0 if there are no durations.
func (s *Sketch) Max() time.Duration { return s.max }

// Mean returns the exact sum divided by the count, rounded down; 0 if there are no durations.
func (s *Sketch) Mean() time.Duration {
	if s.count == 0 {
		return 0
	}
	// The sum is at most count * (2^63-1), so the quotient fits.
	q, _ := bits.Div64(s.sumHigh, s.sumLow, s.count)
	return time.Duration(q)
}

// Sum returns the sum of all durations in nanoseconds, as a 128-bit number.
func (s *Sketch) Sum() (high, low uint64) { return s.sumHigh, s.sumLow }

// Quantile returns a duration within RelativeError of the nearest-rank quantile: the smallest duration such that
// at least q*Count durations are not longer. So the 0.99 quantile of ten durations is the longest. The result
// lies between Min and Max. The error bound does not hold for durations over 12 years. The result is 0 if there are
// no durations; a q outside 0 to 1 counts as the nearer bound.
func (s *Sketch) Quantile(q float64) time.Duration {
	if s.count == 0 {
		return 0
	}
	if !(q > 0) {
		return s.min
	}
	if q >= 1 {
		return s.max
	}
	rank := s.rank(q)
	if rank < s.zeros {
		return 0
	}
	seen := s.zeros
	for i, n := range s.bins {
		seen += n
		if seen > rank {
			value := time.Duration(math.Round(valueOf(s.first + i)))
			return min(max(value, s.min), s.max)
		}
	}
	return s.max
}

// rank returns ceil(q*count) - 1, a rank from 0. It compensates for products that rounding has raised above an
// integer.
func (s *Sketch) rank(q float64) uint64 {
	rank := math.Ceil(q * float64(s.count) * (1 - 1e-15))
	if rank >= float64(s.count) {
		return s.count - 1
	}
	return uint64(max(rank, 1)) - 1
}

// AtMost returns how many durations are not longer than d, within the error of a bin.
func (s *Sketch) AtMost(d time.Duration) uint64 {
	if d <= 0 || s.count == 0 {
		return s.zeros
	}
	n := s.zeros
	for _, bin := range s.bins[:min(max(0, binOf(d)-s.first+1), len(s.bins))] {
		n += bin
	}
	return n
}

// Bins returns durations, ascending, with how many were counted within RelativeError of each.
func (s *Sketch) Bins() iter.Seq2[time.Duration, uint64] {
	return func(yield func(time.Duration, uint64) bool) {
		if s.zeros > 0 && !yield(0, s.zeros) {
			return
		}
		for i, n := range s.bins {
			if n > 0 && !yield(max(1, time.Duration(math.Round(valueOf(s.first+i)))), n) {
				return
			}
		}
	}
}

// Clone returns a copy that shares no memory with s.
func (s *Sketch) Clone() Sketch {
	c := *s
	c.bins = append([]uint64(nil), s.bins...)
	return c
}

// Reset empties s and keeps its memory.
func (s *Sketch) Reset() { *s = Sketch{bins: s.bins[:0]} }
