// Added to package runtime by windtunnel: the paths that a run changes, so that the host can restore the source tree.
// Nothing here allocates, or is a point of the schedule.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	_ "unsafe"
)

// seededMaxPaths bounds the entries of one process.
const seededMaxPaths = 4096

var seededPaths int

// seededAlters is called before a path is created, written or removed. The temporary folder belongs to the run.
//
//go:linkname seededAlters
func seededAlters(path string) {
	if !seeded.on {
		return
	}
	temporary := gogetenv("TMPDIR")
	if temporary == "" || !stringslite.HasPrefix(path, temporary) {
		seededRecordPath(shm.EntryChanged, path)
	}
}

// seededEnters is called when the working directory changes. The folder is empty if its name is not known.
//
//go:linkname seededEnters
func seededEnters(folder string) { seededRecordPath(shm.EntryEntered, folder) }

func seededRecordPath(kind uint64, path string) {
	if seeded.on && seededPaths < seededMaxPaths && (seededNode == nil || seededLocal() != nil) {
		seededPaths++
		seededRecord(kind, path, "")
	}
}
