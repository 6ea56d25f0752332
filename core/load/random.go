package load

import (
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// random is a fixed number of points, each at an independent random position in [0, 2^64): the instants of a Poisson
// process whose total is known. The points are not stored. Any point is found from the seed alone, by halving: how many
// of an interval's points are in its first half is a binomial number, drawn from a generator that belongs to that
// interval. So all workers that share a plan compute the same points.
//
// The last path of halvings is cached, because neighboring points share most of it. Only one task may use a random.
type random struct {
	seed   uint64
	path   []interval // nested intervals, from the whole range to the interval visited last
	points []uint64   // the points of the path's last interval, in order; nil if they are not drawn yet
}

// interval is the part [start, start + 2^bits) with the points first to first+count-1.
type interval struct {
	start        uint64
	bits         int
	first, count uint64
}

// maxPoints is the number of points below which an interval is not halved.
const maxPoints = 32

func newRandom(seed, count uint64) *random {
	return &random{seed: seed, path: []interval{{bits: 64, count: count}}}
}

// point returns point i, counted from 0 in ascending order. That point must exist.
func (r *random) point(i uint64) uint64 {
	r.leave(func(v interval) bool { return v.first <= i && i < v.first+v.count })
	points := r.enter(func(_ uint64, second interval) bool { return i >= second.first })
	return points[i-r.last().first]
}

// count returns the number of points for which the function before is true. That function must be true up to some
// position, and false from there on.
func (r *random) count(before func(point uint64) bool) uint64 {
	r.leave(func(v interval) bool { return before(v.start) && !before(v.start|(1<<v.bits-1)) })
	points := r.enter(func(middle uint64, _ interval) bool { return before(middle) })
	n, _ := slices.BinarySearchFunc(points, true, func(point uint64, _ bool) int {
		if before(point) {
			return -1
		}
		return 1
	})
	return r.last().first + uint64(n)
}

func (r *random) last() interval { return r.path[len(r.path)-1] }

// leave shortens the path to the last interval for which inside is true, or to the whole.
func (r *random) leave(inside func(interval) bool) {
	for len(r.path) > 1 && !inside(r.last()) {
		r.path, r.points = r.path[:len(r.path)-1], nil
	}
}

// enter halves intervals until few points are left, and returns them. inSecond chooses the half.
func (r *random) enter(inSecond func(middle uint64, second interval) bool) []uint64 {
	for r.last().count > maxPoints {
		first, second := r.halve(r.last())
		if inSecond(second.start, second) {
			first = second
		}
		r.path, r.points = append(r.path, first), nil
	}
	if r.points == nil {
		r.points = r.draw(r.last())
	}
	return r.points
}

// source returns the generator of an interval.
func (r *random) source(v interval) *rand.ChaCha8 {
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[0:], r.seed)
	binary.LittleEndian.PutUint64(seed[8:], v.start)
	binary.LittleEndian.PutUint64(seed[16:], uint64(v.bits))
	return rand.NewChaCha8(seed)
}

func (r *random) draw(v interval) []uint64 {
	source, points := r.source(v), make([]uint64, v.count)
	for i := range points {
		points[i] = v.start + source.Uint64()>>(64-v.bits)
	}
	slices.Sort(points)
	return points
}

func (r *random) halve(v interval) (first, second interval) {
	n := binomial(v.count, r.source(v))
	width := v.bits - 1
	return interval{v.start, width, v.first, n},
		interval{v.start + 1<<width, width, v.first + n, v.count - n}
}

// binomial returns how many of n coins show heads. Above 4096 coins it tosses fewer coins and scales their deviation
// from the mean, which keeps mean and variance. It then spreads the result evenly over the numbers that the scaling
// would skip.
func binomial(n uint64, source *rand.ChaCha8) uint64 {
	const maxCoins = 4096
	scale := 0
	for n>>(2*scale) > maxCoins {
		scale++
	}
	coins, heads := n>>(2*scale), uint64(0)
	for left := coins; left > 0; {
		thrown := min(left, 64)
		heads += uint64(bits.OnesCount64(source.Uint64() >> (64 - thrown)))
		left -= thrown
	}
	if scale == 0 {
		return heads
	}
	deviation := (2*int64(heads)-int64(coins))<<scale + int64(source.Uint64()>>(63-scale)) - int64(1)<<scale
	return uint64(min(max((int64(n)+deviation)/2, 0), int64(n)))
}
