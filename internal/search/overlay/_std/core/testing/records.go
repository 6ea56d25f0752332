// Added to package testing by windtunnel: what the host learns of tests. Nothing here takes a lock, which would be a
// point of the schedule: only one goroutine runs at a time.

package testing

import (
	shm "internal/goos"
	"strings"
	_ "unsafe"
)

//go:linkname seededRecord runtime.seededRecord
func seededRecord(kind uint64, name, text string)

//go:linkname seededCompletes runtime.seededCompletes
func seededCompletes() // counts a test that has run to its end

//go:linkname seededUses runtime.seededUses
func seededUses(uses shm.Uses) // records that the process has used some features

//go:linkname seededCalledBy runtime.seededCalledBy
func seededCalledBy(prefix string) bool

// seededTest is what these hooks know of a test.
type seededTest struct {
	logged   string // its latest message, after FILE:LINE
	subtests bool   // whether it has started a subtest
}

// seededReported says which of the once-per-test entries the current top-level test has written.
var seededReported struct{ failed, subtest bool }

func seededRunsMain() { seededRecord(shm.EntryMain, "", "") } // called by M.Run

func seededLists(name string) { seededRecord(shm.EntryListed, name, "") } // called for each test that -list prints

// seededLogs is called when a test has logged a message. No other goroutine runs between this and the Fail of an Error.
//
//go:norace
func seededLogs(c *common, message string) {
	if seededOn() {
		c.seeded.logged = message
	}
}

// seededStarts is called before a test or subtest starts.
//
//go:norace
func seededStarts(t *T) {
	if !seededOn() || t.level == 1 {
		return
	}
	t.parent.seeded.subtests = true
	if !seededReported.subtest {
		seededReported.subtest = true
		seededRecord(shm.EntrySubtest, t.name, "")
	}
}

var seededHasParallel bool // whether a parallel subtest has been counted

// seededCountParallel is called for each parallel subtest. It records shm.UsesParallel only from the second one on,
// because a single parallel subtest runs alone, after its parent.
//
//go:norace
func seededCountParallel() {
	if seededHasParallel {
		seededUses(shm.UsesParallel)
	}
	seededHasParallel = true
}

// seededFails records the first failure. It ignores a T without a parent: tests of assertion libraries create such a T
// and fail it on purpose.
//
//go:norace
func seededFails(c *common) {
	if !seededOn() || c.parent == nil || seededReported.failed {
		return
	}
	seededReported.failed = true
	seededRecord(shm.EntryFailed, c.name, c.seeded.logged)
	if seededCalledBy("go.uber.org/goleak.") {
		seededRecord(shm.EntryLeft, "", strings.Join(seededStarted(), "")) // the stacks of the test's goroutines
	}
}

//go:norace
func seededSkips(c *common) { // called by SkipNow
	if seededOn() && c.parent != nil {
		seededRecord(shm.EntrySkipped, c.name, c.seeded.logged)
	}
}

// seededReports is called when a test or subtest has ended.
//
//go:norace
func seededReports(t *T) {
	if seededOn() && t.parent != nil && !t.isSynctest && !t.skipped && !t.seeded.subtests {
		seededCompletes()
	}
}

// seededEnds is called when a top-level test has ended, before its leftover goroutines get time to end.
//
//go:norace
func seededEnds(t *T) {
	kind := uint64(shm.EntryEnded)
	if t.failed {
		kind = shm.EntryEndedFailed
	}
	seededRecord(kind, t.name, "")
	seededReported.subtest = false
}
