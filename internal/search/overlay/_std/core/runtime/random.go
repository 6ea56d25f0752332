// Added to package runtime by windtunnel: random numbers that follow from the seed.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// seededMix advances a generator of random numbers (SplitMix64).
//
//go:nosplit
func seededMix(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	z := *state
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}

// seededHash returns a pseudo-random number that is a hash of its three arguments.
//
//go:nosplit
func seededHash(seed, a, b uint64) uint64 {
	state := seed + a*0xd1342543de82ef95 + b*0xaef17502108ef2d9
	return seededMix(&state)
}

// seededRand returns the next random number of the running goroutine.
//
//go:nosplit
func seededRand() uint64 {
	gp := getg().m.curg
	if gp == nil || gp.bubble == nil { // A bubble is the group of goroutines that run in virtual time.
		return seededMix(&seeded.random)
	}
	if gp.seeded.id == 0 { // The scheduler has not numbered this goroutine.
		return seededMix(&seeded.bubble.seeded.random)
	}
	gp.seeded.draws++
	return seededHash(seeded.bubble.seeded.random, uint64(gp.seeded.id), uint64(gp.seeded.draws))
}

// seededCheapRand replaces cheaprand where the program can notice the number.
//
//go:nosplit
func seededCheapRand() uint32 {
	if seeded.on {
		return uint32(seededRand() >> 32)
	}
	return cheaprand()
}

//go:nosplit
func seededCheapRandN(n uint32) uint32 {
	return uint32((uint64(seededCheapRand()) * uint64(n)) >> 32)
}

// seededProgramRand replaces rand in packages math/rand and math/rand/v2.
//
//go:linkname seededProgramRand
//go:nosplit
func seededProgramRand() uint64 {
	seededNoteDraw()
	return rand()
}

// seededNoteSeed is called when the program seeds a generator. If it has read the clock, that counts as a random draw.
//
//go:linkname seededNoteSeed
//go:nosplit
func seededNoteSeed() {
	if seeded.on && seeded.run.ReadsClock != 0 {
		seededNoteDraw()
	}
}

// seededNoteDraw is called when the program itself draws a random number, but not for a map or a select statement.
//
//go:linkname seededNoteDraw
//go:nosplit
func seededNoteDraw() {
	if seeded.on && seeded.run.Started == 0 { // No test has started yet.
		seededUses(shm.UsesStartRandom) // Record that the initialization uses random numbers.
	}
}

//go:linkname seededRandomBytes
func seededRandomBytes(p []byte) bool {
	if !seeded.on {
		return false
	}
	seededNoteDraw()
	for i := range p {
		p[i] = byte(seededRand() >> 33)
	}
	return true
}
