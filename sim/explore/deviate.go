package explore

import (
	"encoding/binary"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Buckets is the number of groups into which deviations divide choices.
const Buckets = 1 << 12

// Deviation changes a few decisions of a schedule. A choice is identified by its stream (a named sequence of choices)
// and its number in that stream. Every choice whose identity hashes into Bucket gets the answer Value, modulo its
// number of alternatives. A shrinker or fuzzer that changes one deviation changes only that small part of the run.
type Deviation struct {
	Bucket uint16 // below Buckets
	Value  uint16
}

// Deviate returns next with its answers changed by deviations. If two of them have the same bucket, the first
// applies.
func Deviate(next choice.Chooser, deviations []Deviation) choice.Chooser {
	if len(deviations) == 0 {
		return next
	}
	d := deviating{next: next, values: map[uint16]uint16{}}
	for _, deviation := range deviations {
		bucket := deviation.Bucket % Buckets
		if _, known := d.values[bucket]; !known {
			d.values[bucket] = deviation.Value
		}
	}
	return d
}

type deviating struct {
	next   choice.Chooser
	values map[uint16]uint16
}

// Choose asks next, unless the choice is in a bucket with a deviation.
func (d deviating) Choose(c choice.Choice) int {
	bucket := uint16(choice.Mix(c.Stream.ID(), c.N) % Buckets)
	if value, ok := d.values[bucket]; ok {
		return int(value) % c.Alternatives
	}
	return d.next.Choose(c)
}

// FromBytes turns arbitrary bytes into a seed and deviations: the first eight bytes are the seed, and every
// four bytes after them are a deviation, up to 64 deviations.
func FromBytes(data []byte) (seed uint64, deviations []Deviation) {
	const limit = 64
	var head [8]byte
	data = data[copy(head[:], data):]
	for len(data) >= 4 && len(deviations) < limit {
		deviations = append(deviations, Deviation{
			Bucket: binary.LittleEndian.Uint16(data) % Buckets, Value: binary.LittleEndian.Uint16(data[2:]),
		})
		data = data[4:]
	}
	return binary.LittleEndian.Uint64(head[:]) & (1<<53 - 1), deviations
}
