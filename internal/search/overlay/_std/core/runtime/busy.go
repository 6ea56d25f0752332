// Added to package runtime by windtunnel: delays before readings of the clock, and garbage collections in delays.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
)

// seededMaxCollections bounds the garbage collections during delays. Each takes milliseconds, and moves the heap to a
// new range of addresses.
const seededMaxCollections = 4

// seededCountsAllocations is set once the program has read its memory statistics, as testing.AllocsPerRun does. The
// program would then also count what seededCollect allocates.
var seededCountsAllocations bool

// seededClockPoint adds a point, at which the goroutine can be delayed, before it reads the clock or sets a timer.
// Calls from the simulated sockets and files get no point, because their operations must not be interrupted.
func seededClockPoint() {
	gp := getg() // seededNode, below, is nil unless this process is a node of a cluster
	if seeded.run.Flags&shm.FlagClockPoints == 0 || seeded.run.Started == 0 || seededNode != nil || gp != gp.m.curg {
		return
	}
	caller := seededCaller()
	if caller != "" && !seededOnlyMeasures(caller) && !stringslite.HasPrefix(caller, "net.") &&
		!stringslite.HasPrefix(caller, "os.") && !stringslite.HasPrefix(caller, "internal/") {
		seededPointAt(0, shm.Reads, nil, 0)
	}
}

// seededCollectInDelay collects garbage when the delay of a goroutine begins, if the run's flags ask for that.
func seededCollectInDelay() {
	run := seeded.run
	if run.Flags&shm.FlagCollects != 0 && run.Collections < seededMaxCollections && seededNode == nil &&
		!seededCountsAllocations && gcController.gcPercent.Load() >= 0 {
		run.Collections++
		seededCollect()
	}
}
