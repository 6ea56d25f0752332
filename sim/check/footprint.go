package check

import (
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/inspect"
)

// Footprint summarizes the state of a server, to detect leaks. It visits all values that are reachable from server, and
// adds up each integer and bool field, under a key like "pool.Pool.reserved", and the lengths of each slice and map
// field, under a key like "len(pool.Pool.waiting)". Sums of 0 may be missing. Once all work has expired, the footprint
// must be what it was before; otherwise a budget, a reservation or a queue leaks.
//
// except names what may differ, such as counters and times: keys of the result, fields, or types ("core.Instant").
// Footprint does not follow interfaces, and takes no locks. Call it within a World, where one task runs at a time.
func Footprint[T any](server T, except ...string) map[string]int64 {
	if detector.Built { // The program has the race detector, which must ignore these reads.
		defer detector.Hide().Restore()
	}
	return inspect.Footprint(server, except)
}
