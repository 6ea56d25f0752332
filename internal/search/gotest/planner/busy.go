package planner

import (
	"math/rand/v2"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// MaxBusyStall is how long a busy machine may preempt a goroutine: 160 ms. Linux throttles a container that has used up
// its CPU time for up to 100 ms. The value is not a duration but the number of a kind of delay: overlay.MaxStall stands
// for 5 ms, and each higher number doubles the length.
const MaxBusyStall = overlay.MaxStall + 5

// busyPlan returns a run in which goroutines are preempted at random points, for MaxBusyStall in total: in one long
// delay or many short delays. points is the number of points in a run without delays.
func busyPlan(seed, points uint64, random *rand.Rand) Plan {
	halvings := random.IntN(int(MaxBusyStall-overlay.MaxStall) + 2)
	// The shm.Target injects a delay at one of every Every points on average, and no more than Most delays in all. With
	// Quiet, the seed adds no other delays.
	return Plan{Seed: seed, Quiet: random.IntN(2) == 0, Targets: []shm.Target{{
		Seed: random.Uint64(), Kind: uint64(int(MaxBusyStall) - halvings),
		Most: 1 << halvings, Every: max(2, points*2/3>>halvings),
	}}}
}
