// Added to package runtime by windtunnel: resolving file names to paths in the run's view of the files; see shm.View.
//
// Nothing here is a scheduling point. Nothing allocates unless the run has a private copy of the repository. Paths are
// resolved lexically, on the system stack. The guard against writes to the user's files does not rely on these paths.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const seededSeparator = '/' + shm.IsWindows*('\\'-'/')

var seededView struct {
	hasMoved  bool // The working directory has changed. It is now folder[:folderLen].
	folderLen int

	folder, path, temporary [shm.MaxPath]byte // path and temporary are scratch space.
}

// seededPlainZones lists where a process may write (its zones) if it has the guard, but no seeded scheduler.
var seededPlainZones shm.Zones

//go:nosplit
func seededHasView() bool {
	return seeded.on && seeded.bubble != nil && seeded.run.ZonesLen != 0 || seededPlainZones != ""
}

func seededZones() shm.Zones {
	if !seeded.on { // seeded is the state of windtunnel's scheduler.
		return seededPlainZones
	}
	return shm.Zones(unsafe.String(&seeded.run.Zones[0], seeded.run.ZonesLen))
}

// seededHome returns the private home folder of the run, with slashes, or "".
//
//go:linkname seededHome
func seededHome() string { return seededZones().Folder(shm.ZoneHome) }

func seededResolveIn(buffer *[shm.MaxPath]byte, name string) string {
	folder := unsafe.String(&seededView.folder[0], seededView.folderLen)
	if !seededView.hasMoved {
		folder = seededZones().Folder(shm.ZoneStart) // the first working directory
	}
	return unsafe.String(&buffer[0], len(shm.ResolvePath(buffer, folder, name, seededSeparator)))
}

// seededLocate returns the absolute path of a name, which is valid until the next call, and whether that is in TMPDIR.
func seededLocate(name string) (path string, isTemporary bool) {
	path = seededResolveIn(&seededView.path, name)
	own := gogetenv("TMPDIR")
	return path, own != "" && shm.IsBelow(path, seededResolveIn(&seededView.temporary, own))
}

// seededIsAboveCopy reports whether the path name/joined is a folder above the copy of the repository. The other
// entries of such a folder are links, which stand in for the files and folders beside the repository.
//
//go:linkname seededIsAboveCopy
func seededIsAboveCopy(name, joined string) (is bool) {
	if !seeded.on || !seededHasView() {
		return false
	}
	systemstack(func() { // ZoneCopy is the copy, and ZoneAround the folder that has the copy and the links.
		if root := seededZones().Folder(shm.ZoneCopy); root != "" {
			path := seededResolveIn(&seededView.path, name)
			path = path[:len(shm.ResolvePath(&seededView.temporary, path, joined, seededSeparator))]
			is = path != root && shm.IsBelow(root, path) && shm.IsBelow(path, seededZones().Folder(shm.ZoneAround))
		}
	})
	return is
}

// seededSourceInCopy returns the path of a source file in the run's copy of the repository, if it has such a copy.
func seededSourceInCopy(file string) string {
	if !seededHasView() {
		return file
	}
	zones := seededZones() // ZoneSource is the original repository. A zone is open if the run may write to it.
	if source := zones.Folder(shm.ZoneSource); shm.IsBelow(file, source) && !zones.Of(file).IsOpen() {
		return zones.Folder(shm.ZoneCopy) + file[len(source):]
	}
	return file
}

// seededEnters is called when the working directory changes. folder is empty if its name is not known, as when
// testing.T.Chdir changes back through a descriptor. The initial working directory is assumed then.
//
//go:linkname seededEnters
func seededEnters(folder string) {
	if !seeded.on || !seededHasView() {
		return
	}
	systemstack(func() {
		v := &seededView
		v.folderLen = copy(v.folder[:], seededResolveIn(&v.path, folder))
		v.hasMoved = folder != ""
	})
}
