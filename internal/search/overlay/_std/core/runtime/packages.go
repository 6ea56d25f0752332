// Added to package runtime by windtunnel: the initialisation of packages.
//
// Some packages read /proc in their init functions, for example to list the processes of the machine. How much work
// that is differs from run to run. From the first such file to the end of that package's initialisation, the work
// leaves no trace: it takes no virtual time, and later random numbers, addresses and collections do not depend on it.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	_ "unsafe"
)

const (
	seededMaxHeld    = 100_000 // the most steps and clock readings that take no time; a loop may wait for the clock
	seededProcDraws  = 1 << 24 // how far the counter of random draws jumps after a package has read /proc
	seededMaxSettled = 100     // how often the initialiser yields to goroutines that the package has started
)

// seededPackage is the state of the package that is being initialised.
var seededPackage struct {
	initialiser *g // nil: all packages are initialised
	readsProc   bool
	held        int // steps and readings of the clock since the package began to read /proc

	// The counters of points, mapped heap bytes and random draws when the package began to read /proc.
	points, mapped uint64
	draws          uint32
}

// seededInitPackages initialises all packages.
func seededInitPackages() {
	seededPackage.initialiser = getg()
	for m := &firstmoduledata; m != nil; m = m.next {
		for _, task := range m.inittasks {
			doInit1(task)
			if seededPackage.readsProc {
				seededForgetProc()
			}
		}
	}
	seededPackage.initialiser = nil
}

// seededOpens is called before the program opens a file.
//
//go:linkname seededOpens
func seededOpens(path string) {
	if seededIsTestdata(path) {
		seededUses(shm.UsesTestdata) // records that the test reads its testdata
	}
	p := &seededPackage
	if p.initialiser == nil || p.readsProc || seededSecondModel() {
		return // seededSecondModel is true in a replay of a failure that was stored before /proc was handled here.
	}
	if path == "/proc" || stringslite.HasPrefix(path, "/proc/") {
		p.readsProc, p.held = true, 0
		p.points, p.mapped, p.draws = seeded.run.Points, seeded.mapped, p.initialiser.seeded.draws
	}
}

// seededIsTestdata reports whether a path names a folder testdata, as "testdata/" does, or "testdata/." of os.DirFS.
func seededIsTestdata(path string) bool {
	path = stringslite.TrimSuffix(stringslite.TrimSuffix(path, "/."), "/")
	return path == "testdata" || stringslite.HasSuffix(path, "/testdata") || stringslite.HasSuffix(path, `\testdata`)
}

// seededHoldsClock reports whether a step, or a reading of the clock, takes no time.
func seededHoldsClock() bool {
	if !seededPackage.readsProc {
		return false
	}
	seededPackage.held++
	return seededPackage.held <= seededMaxHeld
}

// seededForgetProc undoes the effects of reading /proc on the run, when the package's initialisation ends.
func seededForgetProc() {
	p := &seededPackage
	// Which other goroutines have run so far depends on the varying work in /proc, so let all of them run now.
	for i := 0; i < seededMaxSettled && seededRunnable(); i++ {
		mcall(gosched_m)
	}
	if !raceenabled { // Under the race detector, the address space allows only a few moves of the heap.
		seededMoveHeap() // makes later addresses independent of earlier allocations
	}
	seeded.run.Points, seeded.mapped = p.points, p.mapped
	p.initialiser.seeded.draws = p.draws + seededProcDraws
	// The package may be a Docker client, whose operations are counted apart from points. Reset that count, too.
	p.readsProc, seededClientOperations = false, 0
}
