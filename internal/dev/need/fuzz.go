package need

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// mutatedInputs is the number of inputs that AddSeeds derives in a long run of the tests (above the level quick).
const mutatedInputs = 5000

// AddSeeds adds inputs to the seed corpus of a fuzz target. A long run also gets mutations of them. Unlike the inputs
// of go test -fuzz, the mutations are the same each time, so a commit that has passed passes again.
func AddSeeds[T ~string | ~[]byte](f *testing.F, seeds ...T) {
	mutations := Of(0, mutatedInputs) // none in a quick run
	if RaceDetector {                 // The fuzzed decoders use one goroutine, so more inputs would find no race.
		mutations = 0
	}
	for _, input := range slices.Concat(seeds, Mutations(mutations, seeds...)) {
		f.Add(input)
	}
}

// Mutations returns n inputs, each of which is one of the seeds with one to four random edits. The result depends only
// on the arguments.
func Mutations[T ~string | ~[]byte](n int, seeds ...T) []T {
	random := rand.New(rand.NewPCG(1, 1))
	inputs := make([]T, n)
	for i := range inputs {
		input := []byte(seeds[i%len(seeds)])
		for range 1 + random.IntN(4) {
			input = edit(random, input, []byte(seeds[random.IntN(len(seeds))]))
		}
		inputs[i] = T(input)
	}
	return inputs
}

// boundaries has the bytes at which lengths, signs and varints change their meaning.
var boundaries = []byte{0, 1, 0x7f, 0x80, 0xff}

// edit returns a copy of input in which a few bytes are replaced, inserted or removed. Some come from donor.
func edit(random *rand.Rand, input, donor []byte) []byte {
	from, to := span(random, len(input))
	var replacement []byte
	switch random.IntN(6) {
	case 0: // The span is removed.
	case 1:
		to = len(input)
	case 2:
		start, end := span(random, len(donor))
		to, replacement = from, donor[start:end]
	case 3:
		replacement = slices.Repeat([]byte{boundaries[random.IntN(len(boundaries))]}, to-from)
	case 4:
		to, replacement = min(from+1, len(input)), []byte{byte(random.Uint32())}
	case 5:
		if from < len(input) {
			to, replacement = from+1, []byte{input[from] ^ 1<<random.IntN(8)}
		}
	}
	return slices.Concat(input[:from], replacement, input[to:])
}

// span returns a range of at most 16 bytes within a length.
func span(random *rand.Rand, length int) (from, to int) {
	from = random.IntN(length + 1)
	return from, min(from+1+random.IntN(16), length)
}
