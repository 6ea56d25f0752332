package planner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// Two orders of operations have the same OrderClass exactly if the swapped operations commute. The arguments of touch
// are the goroutine, the point, the kind of access, and the object's address.
func TestOrdersAreEquivalentIfOperationsCommute(t *testing.T) {
	class := func(visits ...shm.Visit) uint64 { return OrderClass(overlay.Result{Visits: visits}) }
	for name, c := range map[string]struct {
		a, b    shm.Visit
		commute bool
	}{
		"two locks":       {touch(1, 1, shm.Writes, 7), touch(2, 1, shm.Writes, 8), true},
		"two loads":       {touch(1, 1, shm.Reads, 7), touch(2, 1, shm.Reads, 7), true},
		"close and await": {touch(1, 1, shm.Signals, 7), touch(2, 1, shm.Awaits, 7), true},
		"one lock":        {touch(1, 1, shm.Writes, 7), touch(2, 1, shm.Writes, 7), false},
		"load and store":  {touch(1, 1, shm.Reads, 7), touch(2, 1, shm.Writes, 7), false},
		"two receives":    {touch(1, 1, shm.Awaits, 7), touch(2, 1, shm.Awaits, 7), false},
		// Visits without an object, but with an Inner line (a line outside the module), count as visits of one object.
		"files": {shm.Visit{Goroutine: 1, Inner: 1}, shm.Visit{Goroutine: 2, Inner: 1}, false},
	} {
		require.Equal(t, c.commute, class(c.a, c.b) == class(c.b, c.a), name)
	}
	require.Equal(t, class(touch(1, 1, shm.Writes, 7)), class(touch(1, 1, shm.Writes, 8)), "addresses do not matter")
}
