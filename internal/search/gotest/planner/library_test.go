package planner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// delayedIn returns the goroutines that a search delays if each of its runs has the same visits. A visit is a
// goroutine's recorded access to an object, such as a lock or a file, at a point.
func delayedIn(visits ...shm.Visit) map[uint32]bool {
	g, delayed := New(Options{}), map[uint32]bool{}
	for seed := uint64(0); seed < 60 && g.Ready(); seed++ {
		index, plan := g.Next(seed)
		for _, d := range plan.Delays {
			delayed[d.Goroutine] = true
		}
		g.Ended(index, Observe(plan, overlay.Result{Passed: true, Visits: visits}, nil))
	}
	return delayed
}

func TestTheStandardLibraryIsDelayedOnlyAtSharedObjects(t *testing.T) {
	call := func(goroutine, point uint32) shm.Visit {
		// touch returns a visit. Its last argument is the ID of the object.
		v := touch(goroutine, point, shm.Writes, 7)
		v.Inner = 1 // the access is made outside of the module's own code
		return v
	}
	// Goroutine 9 runs only code of the standard library. It is delayed only if two goroutines use object 7.
	unlock := shm.Visit{Goroutine: 9, Point: 1, Inner: 3, Access: shm.Releases, Object: 7}
	require.True(t, delayedIn(call(1, 1), unlock, call(2, 1))[9])
	require.False(t, delayedIn(call(1, 1), unlock, call(1, 2))[9])
}

func TestFileAccessesAreDelayedOnlyIfTheyRace(t *testing.T) {
	folder, a, b := shm.PathObject("/d"), shm.PathObject("/d/a"), shm.PathObject("/d/b")
	// Creating a file writes the file, and accesses its folder with Signals, which races only with reading the folder.
	creates := []shm.Visit{
		touch(1, 1, shm.Writes, a), touch(1, 1, shm.Signals, folder),
		touch(2, 1, shm.Writes, b), touch(2, 1, shm.Signals, folder),
	}
	require.Empty(t, delayedIn(creates...))
	require.Equal(t, map[uint32]bool{1: true}, delayedIn(append(creates, touch(3, 1, shm.Reads, a))...))
	require.Equal(t, map[uint32]bool{1: true, 2: true}, delayedIn(append(creates, touch(3, 1, shm.Reads, folder))...))
}
