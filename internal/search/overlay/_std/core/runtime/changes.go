// Added to package runtime by windtunnel: the file guard, for systems whose kernel cannot limit writes. It ends a
// process that is about to change a protected path, and lists what a run changes in its private copy of the repository.
// See package writes. The file changes.go of each system asks the kernel which files a system call affects.
//
// Nothing here allocates, or is a scheduling point. The code runs on the system stack and may have no P, so it stores
// no pointer outside of that stack.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededUnresolved stands for the path of a file that the guard cannot resolve. It is in no shm.Zone.
const seededUnresolved = "a file whose path the system does not tell"

var seededGuardState struct {
	mu        mutex             // guards the fields, and the buffers in changes.go of each system
	listed    uintptr           // the total size of the entries for changed paths, in bytes
	temporary [shm.MaxPath]byte // a buffer for the resolved path of TMPDIR
}

//go:linkname seededGuardsFiles
//go:nosplit
func seededGuardsFiles() bool { // seededHasView: the process has zones, which limit where it may write.
	return seededHasView() && (!seeded.on || seeded.run.Flags&shm.FlagGuardsFiles != 0)
}

// seededZoneOf returns the zone of a path that the kernel has reported, which says whether the run may change it.
func seededZoneOf(path string) shm.Zone {
	inZones := path
	if stringslite.HasPrefix(path, "//") { // In the zones, a network path of Windows begins with one slash.
		inZones = path[1:]
	}
	zone := seededZones().Of(inZones) // A zone is open if the run may change its paths.
	if !zone.IsOpen() && shm.IsBelow(path, seededRealPath(&seededGuardState.temporary, gogetenv("TMPDIR"))) {
		return shm.ZoneTemporary
	}
	return zone
}

// seededListChange is called before an allowed change of a path. It records the path if that is in the private copy.
func seededListChange(path string) {
	if seededZoneOf(path) != shm.ZoneCopy {
		return
	}
	seededGuardState.listed += unsafe.Sizeof(shm.Entry{}) + uintptr(len(path))
	if seededGuardState.listed <= shm.MaxEntries/4 { // The remaining space is for failures and refusals.
		seededRecord(shm.EntryChanged, path, "")
	} else {
		seededUses(shm.UsesUnlistedFiles)
	}
}

// seededRefuse ends the process to prevent a change. path is empty for a call whose changes the guard cannot see. It is
// called below cgocall, where Go 1.28 prohibits write barriers, such as those in the panic of unsafe.String.
//
//go:linkname seededRefuse
func seededRefuse(path string) {
	systemstack(func() {
		seededRecord(shm.EntryRefused, path, "")
		if !seeded.on { // The process has the guard, but runs without the seeded scheduler.
			print("\n", shm.RefusedLine, path, "\n")
		}
		exit(shm.ExitRefused)
	})
}
