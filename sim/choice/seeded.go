package choice

import "math/bits"

// Seeded gives random answers that follow from a seed. It has no mutable state: the answer is a function of
// the seed, the stream and the question's number, so a Seeded may be shared.
type Seeded struct{ seed uint64 }

// NewSeeded returns the chooser for a seed.
func NewSeeded(seed uint64) Seeded {
	return Seeded{seed: Mix(seed, 0x9e3779b97f4a7c15)} // spread, so that seeds 1 and 2 share no bits
}

// Choose returns the seed's answer. Weighted questions are answered in proportion to the weights.
func (s Seeded) Choose(c Choice) int { return s.answer(c.Stream, c.N, c.Alternatives, c.Weights) }

//go:norace
func (s Seeded) answer(stream *Stream, n uint64, alternatives int, weights []uint32) int {
	random := Mix(s.seed^stream.id, n+0x8ebc6af09c88c6e3)
	if weights != nil {
		return weighted(random, weights)
	}
	answer, _ := bits.Mul64(random, uint64(alternatives))
	return int(answer)
}

func weighted(random uint64, weights []uint32) int {
	var total uint64
	for _, weight := range weights {
		total += uint64(weight)
	}
	point, _ := bits.Mul64(random, total)
	for i, weight := range weights {
		if point < uint64(weight) {
			return i
		}
		point -= uint64(weight)
	}
	return 0 // all weights are zero
}

// Mix hashes two words into one: wyhash's multiply and fold (Wang Yi, 2019), applied twice, because a single
// fold of small neighbouring numbers leaves patterns.
func Mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a^0xa0761d6478bd642f, b^0xe7037ed1a0b428db)
	hi, lo = bits.Mul64(hi^lo^a, 0x589965cc75374cc3)
	return hi ^ lo
}

// HashString returns a 64-bit hash of text, the same in every process.
func HashString(seed uint64, text string) uint64 {
	h := Mix(seed, uint64(len(text)))
	for len(text) >= 8 {
		h = Mix(h, word(text))
		text = text[8:]
	}
	var tail uint64
	for i := range len(text) {
		tail |= uint64(text[i]) << (8 * i)
	}
	return Mix(h, tail)
}

// word returns the first eight bytes of text as a little-endian number.
func word(text string) uint64 {
	_ = text[7]
	return uint64(text[0]) | uint64(text[1])<<8 | uint64(text[2])<<16 | uint64(text[3])<<24 |
		uint64(text[4])<<32 | uint64(text[5])<<40 | uint64(text[6])<<48 | uint64(text[7])<<56
}
