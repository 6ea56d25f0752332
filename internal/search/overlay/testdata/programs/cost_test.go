package programs

import (
	"crypto/sha256"
	"slices"
	"testing"
)

func TestEmpty(t *testing.T) {}

// No goroutine synchronises here, and little memory is allocated.
func TestComputes(t *testing.T) {
	numbers, block := make([]uint64, 1<<16), make([]byte, 4096)
	for range 60 {
		state := uint64(1)
		for i := range numbers {
			state = state*6364136223846793005 + 1442695040888963407
			numbers[i] = state >> 20
		}
		slices.Sort(numbers)
		for range 200 {
			sum := sha256.Sum256(block)
			copy(block, sum[:])
		}
	}
	kept = block
}

// All of it is garbage at once.
func TestAllocates(t *testing.T) {
	for range 20000 {
		kept = make([]byte, 8192)
	}
}
