// Added to package testing by windtunnel: what the host learns of a test whose localhost has simulated servers. Nothing
// here takes a lock, which would be a point of the schedule: only one goroutine runs at a time.

package testing

import (
	"bytes"
	shm "internal/goos"
	_ "unsafe"
)

//go:linkname seededLocal runtime.seededLocal
func seededLocal() *shm.Local

//go:linkname seededLocalMark runtime.seededLocalMark
func seededLocalMark(moment *uint64)

func localRunsMain() {
	if local := seededLocal(); local != nil {
		local.RanMain = 1
	}
}

func localBegins() {
	if local := seededLocal(); local != nil {
		seededLocalMark(&local.Began)
	}
}

func localEnds() {
	if local := seededLocal(); local != nil {
		seededLocalMark(&local.Ended)
	}
}

func localFails() {
	if local := seededLocal(); local != nil {
		seededLocalMark(&local.Failed)
	}
}

// localReports is called when a test or subtest has ended.
//
//go:norace
func localReports(t *T) {
	const maxReason = 200
	local := seededLocal()
	if local == nil || !t.skipped || t.failed {
		return
	}
	log := bytes.TrimSpace(t.output)
	reason := bytes.TrimSpace(log[bytes.LastIndexAny(log, "\n\x00")+1:])
	record := t.name + "\x00" + string(reason[:min(len(reason), maxReason)]) + "\x00"
	if room := local.Skipped[local.SkippedLen:]; len(record) <= len(room) {
		local.SkippedLen += uint64(copy(room, record))
	}
}
