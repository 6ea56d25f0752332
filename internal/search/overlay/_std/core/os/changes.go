// Added to package os by windtunnel: the paths that a run changes. See changes.go and view.go of package runtime.

package os

import (
	"internal/filepathlite"
	shm "internal/goos"
	_ "unsafe"
)

//go:linkname seededGuardsFiles runtime.seededGuardsFiles
func seededGuardsFiles() bool

//go:linkname seededMayChange runtime.seededMayChange
//go:noescape
func seededMayChange(name string, how shm.Change) bool

//go:linkname seededRefuse runtime.seededRefuse
//go:noescape
func seededRefuse(name string)

//go:linkname seededLinksTo runtime.seededLinksTo
//go:noescape
func seededLinksTo(link, target string)

//go:linkname seededIsAboveCopy runtime.seededIsAboveCopy
//go:noescape
func seededIsAboveCopy(name, joined string) bool

//go:linkname seededEnters runtime.seededEnters
//go:noescape
func seededEnters(folder string)

//go:linkname seededUses runtime.seededUses
func seededUses(uses shm.Uses)

// seededChanges ends the process before it changes a closed path. A change in a folder that does not exist goes ahead:
// it fails anyway, and tests make it on purpose.
func seededChanges(name string, how shm.Change) {
	if seededMayChange(name, how) {
		return
	}
	folder := name
	for len(folder) > 1 && IsPathSeparator(folder[len(folder)-1]) {
		folder = folder[:len(folder)-1]
	}
	folder, _ = filepathlite.Split(folder)
	if _, err := statNolog(folder); folder == "" || !IsNotExist(err) {
		seededRefuse(name)
	}
}

func seededChangesContent(name string) { seededChanges(name, shm.ChangeContent) }
func seededChangesEntry(name string)   { seededChanges(name, shm.ChangeEntry) }

func seededIsForWriting(flag int) bool { return flag&(O_WRONLY|O_RDWR|O_CREATE|O_TRUNC) != 0 }

func seededRenames(from, to string) {
	seededChanges(from, shm.ChangeName)
	seededChangesEntry(to)
}

// seededLinks is called before a hard link is made. From then on, a file may change under another name.
func seededLinks(from, to string) {
	seededRenames(from, to)
	seededUses(shm.UsesUnlistedFiles)
}

func seededSymlinks(target, link string) {
	seededChangesEntry(link)
	seededLinksTo(link, target)
}

// seededChanges is called before something below the root is changed.
func (r *Root) seededChanges() {
	seededChangesContent(r.Name())
	seededUses(shm.UsesUnlistedFiles)
}

// seededSymlinks is called before a symbolic link is made below the root.
func (r *Root) seededSymlinks(target, link string) {
	r.seededChanges()
	if seededGuardsFiles() {
		seededLinksTo(joinPath(r.Name(), link), target)
	}
}

// seededChanges is called before the attributes of an open file are changed.
func (f *File) seededChanges() {
	if f != nil && f.file != nil {
		seededChangesContent(f.name)
	}
}

// seededEnters is called before an open folder becomes the working directory.
func (f *File) seededEnters() {
	if f != nil && f.file != nil && filepathlite.IsAbs(f.name) {
		seededEnters(f.name)
	} else {
		seededEnters("")
	}
}
