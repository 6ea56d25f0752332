package stats

import (
	"encoding/binary"
	"math/bits"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// AppendBinary appends the sketch's canonical encoding to b: equal sketches have equal bytes. The error is nil.
func (s *Sketch) AppendBinary(b []byte) ([]byte, error) { return wire.Append(b, s), nil }

// UnmarshalBinary decodes b into s. It refuses everything that no Sketch could have encoded.
func (s *Sketch) UnmarshalBinary(b []byte) error { return wire.Unmarshal(b, s) }

// Fields implements wire.Message. A Sketch is a histogram of durations. Its encoding has the number of durations of 0,
// the sum, the minimum, the maximum, and the bins. The bins are varints: the first bin's index, the number of bins, and
// their counts, where a count of 0 is followed by the number of further empty bins. The first and the last count are
// not 0. The total count is not encoded, because it follows from the other counts.
func (s *Sketch) Fields(c *wire.Coder) {
	if !c.Decoding() && s.count == 0 { // most sketches of an entry are empty
		return
	}
	c.Uint64(1, &s.zeros)
	c.Uint64(2, &s.sumHigh)
	c.Uint64(3, &s.sumLow)
	c.Duration(4, &s.min)
	c.Duration(5, &s.max)
	if !c.Decoding() {
		c.Bytes(6, new(s.appendBins(make([]byte, 0, 256))))
		return
	}
	var packed []byte
	c.Bytes(6, &packed)
	if reason := s.decodeBins(packed); reason != "" {
		*s = Sketch{}
		c.Fail(reason)
	}
}

func (s *Sketch) appendBins(b []byte) []byte {
	if len(s.bins) == 0 {
		return b
	}
	b = binary.AppendUvarint(b, uint64(s.first))
	b = binary.AppendUvarint(b, uint64(len(s.bins)))
	for i := 0; i < len(s.bins); i++ {
		b = binary.AppendUvarint(b, s.bins[i])
		if s.bins[i] == 0 {
			more := 0
			for s.bins[i+1] == 0 { // ends, because the last bin is not 0
				i, more = i+1, more+1
			}
			b = binary.AppendUvarint(b, uint64(more))
		}
	}
	return b
}

// decodeBins sets bins, first and count, and returns what is wrong with the whole sketch, if anything.
func (s *Sketch) decodeBins(packed []byte) (wrong string) {
	s.bins, s.first, s.count = s.bins[:0], 0, s.zeros
	if len(packed) > 0 {
		first, rest := uvarint(packed)
		size, rest := uvarint(rest)
		if first >= MaxBins || size == 0 || size > MaxBins-first {
			return "the bins are out of range"
		}
		s.extendBins(int(first), int(first+size)-1)
		if wrong := s.decodeCounts(rest); wrong != "" {
			return wrong
		}
	}
	return s.contradiction()
}

// decodeCounts reads the counts of the bins from b into s.bins, which must be zeroed. It returns what is wrong with b,
// if anything.
func (s *Sketch) decodeCounts(b []byte) (wrong string) {
	for i := 0; i < len(s.bins); i++ {
		var n, carry uint64
		n, b = uvarint(b)
		if n != 0 {
			s.bins[i] = n
			s.count, carry = bits.Add64(s.count, n, 0)
			if carry != 0 {
				return "the counts' sum is over 64 bits"
			}
			continue
		}
		n, b = uvarint(b)
		if i == 0 || n >= MaxBins || len(b) == 0 || b[0] == 0 {
			return "zeros are malformed, or stand at an end"
		}
		i += int(n)
	}
	if b == nil || len(b) > 0 || s.bins[len(s.bins)-1] == 0 {
		return "the bins and their number differ"
	}
	return ""
}

// uvarint reads one varint in its shortest form. rest is nil if there is none.
func uvarint(b []byte) (v uint64, rest []byte) {
	if len(b) > 0 && b[0] < 0x80 {
		return uint64(b[0]), b[1:]
	}
	v, n := binary.Uvarint(b)
	if n <= 0 || b[n-1] == 0 {
		return 0, nil
	}
	return v, b[n:]
}

// contradiction describes how the sketch's minimum, maximum and sum contradict each other or its bins. It returns "" if
// they are consistent.
func (s *Sketch) contradiction() (wrong string) {
	if s.count == 0 {
		if s.min != 0 || s.max != 0 || s.sumHigh != 0 || s.sumLow != 0 {
			return "an empty sketch with a sum, a least or a greatest"
		}
		return ""
	}
	if s.min < 0 || s.max < s.min {
		return "the greatest is under the least, or a duration is negative"
	}
	if !near(s.min, s.lowest()) || !near(s.max, s.highest()) {
		return "the least or the greatest is not in the outermost bin"
	}
	minHigh, minLow := bits.Mul64(s.count, uint64(s.min))
	maxHigh, maxLow := bits.Mul64(s.count, uint64(s.max))
	if less(s.sumHigh, s.sumLow, minHigh, minLow) || less(maxHigh, maxLow, s.sumHigh, s.sumLow) {
		return "the sum is not between count times the least and count times the greatest"
	}
	return ""
}

// zeroBin represents durations of 0, which have no bin.
const zeroBin = -1

// near reports whether d belongs in bin or a neighbouring one, because another architecture's fused multiply-add
// may round it differently.
func near(d time.Duration, bin int) bool {
	if d == 0 || bin == zeroBin {
		return d == 0 && bin == zeroBin
	}
	off := min(binOf(d), MaxBins-1) - bin
	return -1 <= off && off <= 1
}

// lowest returns the index of the lowest bin that is not empty, or zeroBin.
func (s *Sketch) lowest() int {
	if s.zeros > 0 {
		return zeroBin
	}
	return s.first
}

// highest returns the index of the highest bin that is not empty, or zeroBin.
func (s *Sketch) highest() int {
	if len(s.bins) == 0 {
		return zeroBin
	}
	return s.first + len(s.bins) - 1
}

// less compares two 128-bit numbers.
func less(aHigh, aLow, bHigh, bLow uint64) bool {
	return aHigh < bHigh || aHigh == bHigh && aLow < bLow
}
