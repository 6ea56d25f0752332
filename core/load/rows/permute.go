package rows

import "math/bits"

// permute returns position i of a random order of the numbers below count. Each round has another order, and each order
// has every number once. It is computed for a single i, without the other positions: a Feistel network permutes the
// numbers below a power of 4, and is repeated until the result is below count.
func permute(i, count, round uint64) uint64 {
	half := max(1, (bits.Len64(count-1)+1)/2)
	mask := uint64(1)<<half - 1
	for {
		left, right := i>>half, i&mask
		for key := range uint64(6) {
			left, right = right, left^(mix(right+mix(round<<3|key))&mask)
		}
		i = left<<half | right
		if i < count {
			return i
		}
	}
}

// mix spreads the bits of x: the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
