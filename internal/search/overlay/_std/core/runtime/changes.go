// Added to package runtime by windtunnel: the guard of files, for systems whose kernel does not enforce the zones. It
// ends a process before that changes a closed path, and lists what it changes in a copy. See package writes.
//
// Nothing here allocates, or is a point of the schedule.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const seededMaxChanged = 1024 // entries

// seededGuardState is guarded by seededView.mu.
var seededGuardState struct {
	changed  int // the number of entries of that kind
	linksLen int
	links    [64 << 10]byte // zones for the links to closed paths that the process has made
}

//go:linkname seededGuardsFiles
//go:nosplit
func seededGuardsFiles() bool {
	return seededHasView() && (!seeded.on || seeded.run.Flags&shm.FlagGuardsFiles != 0)
}

// seededZoneOf returns the path of a name, and the zone in which a change of it takes place.
func seededZoneOf(name string, how shm.Change) (path string, _ shm.Zone) {
	path, isTemporary := seededLocate(name)
	switch g := &seededGuardState; {
	case shm.Zones(unsafe.String(&g.links[0], g.linksLen)).Of(path, how) == shm.ZoneLink:
		return path, shm.ZoneLink
	case isTemporary:
		return path, shm.ZoneTemporary
	}
	return path, seededZones().Of(path, how)
}

// seededMayChange is called before a path is created, written or removed.
//
//go:linkname seededMayChange
func seededMayChange(name string, how shm.Change) (may bool) {
	if !seededGuardsFiles() || name == "" || GOOS == "windows" && shm.IsWindowsDevice(name) {
		return true
	}
	systemstack(func() {
		lock(&seededView.mu)
		path, zone := seededZoneOf(name, how)
		may = zone.IsOpen()
		if zone == shm.ZoneCopy && seededGuardState.changed < seededMaxChanged {
			seededGuardState.changed++
			seededRecord(shm.EntryChanged, path, "")
		} else if zone == shm.ZoneCopy {
			seededUses(shm.UsesUnlistedFiles)
		}
		unlock(&seededView.mu)
	})
	return may
}

// seededRefuse ends the process instead of a change. name is empty before something whose changes the guard cannot see.
//
//go:linkname seededRefuse
func seededRefuse(name string) {
	systemstack(func() {
		lock(&seededView.mu)
		path := ""
		if name != "" {
			path, _ = seededLocate(name)
		}
		seededRecord(shm.EntryRefused, path, "")
		if !seeded.on {
			print("\n", shm.RefusedLine, path, "\n")
		}
		exit(shm.ExitRefused)
	})
}

// seededLinksTo is called before a symbolic link is made. If it leads to a closed path, it is closed from then on.
//
//go:linkname seededLinksTo
func seededLinksTo(link, target string) {
	if !seededGuardsFiles() {
		return
	}
	seededUses(shm.UsesUnlistedFiles) // A file may now change under another name.
	fits := true
	systemstack(func() {
		v, g := &seededView, &seededGuardState
		lock(&v.mu)
		path, _ := seededLocate(link)
		rest := g.links[g.linksLen:]
		fits = len(path)+2 <= len(rest)
		if fits {
			rest[0], rest[1+copy(rest[1:], path)] = byte(shm.ZoneLink), shm.ZoneEnd
			folder := path[:len(shm.ResolvePath(&v.temporary, path, "..", seededSeparator))]
			resolved := shm.ResolvePath(&v.temporary, folder, target, seededSeparator)
			_, zone := seededZoneOf(unsafe.String(&v.temporary[0], len(resolved)), shm.ChangeName)
			if !zone.IsOpen() || len(resolved) == 0 { // The path of the root is empty.
				g.linksLen += len(path) + 2
			}
		}
		unlock(&v.mu)
	})
	if !fits {
		seededRefuse(link)
	}
}

// seededGuardsCaller reports whether the guard must judge a system call that changes a file. Package os has its own
// hooks, which know the names of open folders. It is called on the system stack.
func seededGuardsCaller() bool {
	return !seededHasPrefix(seededCallerOutside("runtime.", "syscall.", "internal/"), "os.", "net.")
}

func seededGuardPath(name string, how shm.Change) {
	if !seededMayChange(name, how) {
		seededRefuse(name)
	}
}
