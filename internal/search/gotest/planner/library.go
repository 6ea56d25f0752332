package planner

import (
	"slices"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// A goroutine of the standard library, such as the one that reads a connection of net/http, has no line of the module
// on its stack. Most of its races are internal to the library. A race concerns the module only if several of the
// module's goroutines use its object, such as the lock of a shared http.Transport.

// libraryRaces returns a mutation (a delay for a later run to try) for each line at which a goroutine of the standard
// library can be overtaken by another goroutine. In a visit, Site is a hash of the module's lines on the stack, and
// Inner a hash of the library's line that synchronises; 0 means that there is no such line.
func libraryRaces(p Plan, r overlay.Result) []mutation {
	// The keys of weights identify call sites in the library, and its values say how much their races are preferred.
	shared, weights := sharedObjects(r.Visits), map[Feature]float64{}
	for _, v := range r.Visits {
		if v.InStandardLibrary() && shared[v.Object] {
			weights[featureOf(siteFeature, uint64(librarySite(v)))] = libraryWeight(v.Access)
		}
	}
	if len(weights) == 0 {
		return nil
	}
	found := findRaces(p, r, func(v shm.Visit) (shm.Visit, bool) {
		switch {
		case !shared[v.Object]:
			v.Site = 0
		case v.InStandardLibrary():
			v.Site, v.Inner = librarySite(v), 0
		}
		return v, true
	})
	// A delay lets all other goroutines run, so one race of each line is enough: the race that needs the shortest
	// delay.
	slices.SortStableFunc(found, func(a, b mutation) int {
		return int(a.places[0].minDelay) - int(b.places[0].minDelay)
	})
	var races []mutation
	for _, m := range found {
		// PairArm: the mutation adds a delay at the site sitePair[0].
		if m.arm == pairArm && weights[m.sitePair[0]] > 0 {
			m.inDependency, m.inLibrary, m.weight = true, true, weights[m.sitePair[0]]
			races, weights[m.sitePair[0]] = append(races, m), 0
		}
	}
	return races
}

// librarySite returns the number that identifies the call site of a visit (a recorded operation) in the standard
// library. It is even, and the numbers of the module's sites are odd.
func librarySite(v shm.Visit) uint32 { return uint32(v.Inner) << 1 }

// sharedObjects returns the objects within libraries that calls of the module use from more than one goroutine.
func sharedObjects(visits []shm.Visit) map[uint64]bool {
	shared, users := map[uint64]bool{}, map[uint64]uint32{}
	for _, v := range visits {
		if v.Site == 0 || v.Inner == 0 || v.Object == 0 {
			continue
		}
		if user, known := users[v.Object]; !known {
			users[v.Object] = v.Goroutine
		} else if user != v.Goroutine {
			shared[v.Object] = true
		}
	}
	return shared
}
