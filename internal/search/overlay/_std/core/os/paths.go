// Added to package os by windtunnel: operations on files are scheduling points, and folders list their entries by name.
// If that feature is off, nothing here allocates, so that older failure files replay with the same addresses.

package os

import (
	"internal/bytealg"
	"internal/filepathlite"
	shm "internal/goos"
	"io"
	"io/fs"
	"slices"
	"sync"
	_ "unsafe"
)

//go:linkname seededHasFilePoints runtime.seededHasFilePoints
func seededHasFilePoints() bool

//go:linkname seededIsTemporary runtime.seededIsTemporary
//go:noescape
func seededIsTemporary(name string) bool // whether the name leads into the run's TMPDIR

//go:linkname seededFilePoint runtime.seededFilePoint
//go:noescape
func seededFilePoint(operation string, access shm.Access, name, second string)

//go:linkname seededIsAboveCopy runtime.seededIsAboveCopy
//go:noescape
func seededIsAboveCopy(name, joined string) bool // whether name/joined is a folder above the repository's copy

//go:linkname seededEnters runtime.seededEnters
//go:noescape
func seededEnters(folder string)

// seededEnters is called before an open folder becomes the working directory.
func (f *File) seededEnters() {
	if f != nil && f.file != nil && filepathlite.IsAbs(f.name) {
		seededEnters(f.name)
	} else {
		seededEnters("")
	}
}

func seededBeforeRead(operation, name string)  { seededFilePoint(operation, shm.Reads, name, "") }
func seededBeforeWrite(operation, name string) { seededFilePoint(operation, shm.Writes, name, "") }

// seededBeforeEntry is the point before a name is added to its folder, or removed.
func seededBeforeEntry(operation, name string) { seededFilePoint(operation, shm.Signals, name, "") }

func seededBeforeRename(from, to string) { seededFilePoint("rename", shm.Signals, from, to) }

func seededBeforeOpen(name string, flag int) {
	switch {
	case flag&O_CREATE != 0:
		seededBeforeEntry("open", name)
	case flag&O_TRUNC != 0:
		seededBeforeWrite("open", name)
	default:
		seededBeforeRead("open", name)
	}
}

// seededJoin returns the path of a name in a folder, or "" if the folder is not known or no point needs the path.
func seededJoin(folder, name string) string {
	if folder == "" || !seededHasFilePoints() {
		return ""
	}
	return joinPath(folder, name)
}

// seededHandle is the state of a file or a folder that a test has opened.
type seededHandle struct {
	hasPoints bool       // operations on the open file are scheduling points
	closing   shm.Access // whether Close and Seek count as a read or as a write

	mu   sync.Mutex    // guards the reading of entries
	rest []seededEntry // the entries that were read from the system, and not returned yet
}

// seededBegin is called when a file has been opened. A file that is only read has no further points, unless it is
// temporary: the sizes of system files differ between machines, and the module's files seldom change.
func (f *File) seededBegin(flag int) {
	if !seededHasFilePoints() {
		return
	}
	f.seededHandle = &seededHandle{hasPoints: seededIsTemporary(f.name), closing: shm.Reads}
	if mode := flag & (O_WRONLY | O_RDWR); (mode == O_WRONLY || mode == O_RDWR) && f.seeded.inode != 0 {
		f.seededHandle.hasPoints, f.seededHandle.closing = true, shm.Writes
	}
}

// seededSorts is called when RemoveAll has opened a folder. It makes the folder list its entries sorted by name.
func (f *File) seededSorts() {
	if seededHasFilePoints() {
		f.seededHandle = new(seededHandle)
	}
}

func (f *File) seededHasPoints() bool {
	return f != nil && f.file != nil && f.seededHandle != nil && f.seededHandle.hasPoints
}

func (f *File) seededBefore(operation string, access shm.Access) {
	if f.seededHasPoints() {
		seededFilePoint(operation, access, f.name, "")
	}
}

func (f *File) seededBeforeRead(operation string)  { f.seededBefore(operation, shm.Reads) }
func (f *File) seededBeforeWrite(operation string) { f.seededBefore(operation, shm.Writes) }

// seededBeforeReset is the point before Close or Seek, which both end a listing.
//
//go:norace
func (f *File) seededBeforeReset(operation string) {
	if f.file != nil && f.seededHandle != nil {
		f.seededBefore(operation, f.seededHandle.closing)
		f.seededHandle.rest = nil
	}
}

// seededEntry is an entry of a folder. It has what the readdirMode of its listing has asked for.
type seededEntry struct {
	name  string
	entry DirEntry
	info  FileInfo
}

// seededReaddir is readdir in the order of names. Each file system has its own order, which would otherwise change the
// points of a goroutine that handles the entries.
func (f *File) seededReaddir(n int, mode readdirMode) (names []string, entries []DirEntry, infos []FileInfo, _ error) {
	if f.file != nil && f.seededHandle == nil && seededIsAboveCopy(f.name, ".") {
		f.seededHandle = new(seededHandle)
	}
	if f.file == nil || f.seededHandle == nil {
		return f.readdir(n, mode)
	}
	f.seededBeforeRead("list")
	next, err := f.seededNextEntries(n, mode)
	for _, e := range next {
		if mode == readdirName {
			names = append(names, e.name)
		} else if mode == readdirDirEntry && e.entry != nil {
			entries = append(entries, e.entry)
		} else if info := e.stat(f.name); info != nil && mode == readdirDirEntry {
			entries = append(entries, fs.FileInfoToDirEntry(info))
		} else if info != nil {
			infos = append(infos, info)
		}
	}
	if n > 0 && err == nil && len(names)+len(entries)+len(infos) == 0 {
		if len(next) > 0 { // These entries have vanished.
			return f.seededReaddir(n, mode)
		}
		err = io.EOF
	}
	return names, entries, infos, err
}

// stat returns nil if the entry no longer exists.
func (e seededEntry) stat(folder string) FileInfo {
	if e.info == nil {
		e.info, _ = lstatNolog(joinPath(folder, e.name))
	}
	return e.info
}

// seededNextEntries takes up to n entries of a folder, or all if n is not positive.
//
//go:norace
func (f *File) seededNextEntries(n int, mode readdirMode) (next []seededEntry, err error) {
	h := f.seededHandle
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.rest) == 0 {
		h.rest, err = f.seededAllEntries(mode)
	}
	if n <= 0 || n > len(h.rest) {
		n = len(h.rest)
	}
	next, h.rest = h.rest[:n], h.rest[n:]
	return next, err
}

func (f *File) seededAllEntries(mode readdirMode) (all []seededEntry, _ error) {
	names, entries, infos, err := f.readdir(-1, mode)
	for _, name := range names {
		all = append(all, seededEntry{name: name})
	}
	for _, entry := range entries {
		all = append(all, seededEntry{name: entry.Name(), entry: entry})
	}
	for _, info := range infos {
		all = append(all, seededEntry{name: info.Name(), info: info})
	}
	if seededIsAboveCopy(f.name, ".") { // Links stand in for the folders beside the repository's copy, so follow them.
		for i, e := range all {
			if info, err := statNolog(joinPath(f.name, e.name)); err == nil {
				all[i] = seededEntry{name: e.name, info: info}
			}
		}
	}
	slices.SortFunc(all, func(a, b seededEntry) int { return bytealg.CompareString(a.name, b.name) })
	return all, err
}
