package firewall

import (
	"cmp"
	"errors"
	"path"
	"strings"
	"sync"
	"syscall"
	"unsafe"
)

// The numbers of the system calls open_tree, move_mount and open_tree_attr.
const openTree, moveMount, openTreeAttr = 428, 429, 467

// mountSources has the system calls that can make a file appear at a second path, and the positions (from 1) of the
// arguments that name the file: its folder descriptor, its path and its flags. Each call is treated as one that changes
// the file's metadata (altersMetadata).
var mountSources = map[uint32]operand{
	syscall.SYS_MOUNT: {use: altersMetadata, path: 1},
	openTree:          {altersMetadata, 1, 2, 3},
	openTreeAttr:      {altersMetadata, 1, 2, 3},
	// An empty path refers to the result of open_tree, which was recorded by that call.
	moveMount: {altersMetadata, 1, 2, 0},
}

// An identity is the same for all paths of a file.
type identity struct{ device, inode uint64 }

// identify returns the identity of a file, and whether the file is the root of a mount. route is the path by which this
// process reaches the file; see place.
func (c call) identify(route string) (_ identity, isMountRoot bool, _ error) {
	const noFollow, wantsInode, mountRoot = 0x100, 0x100, 0x2000
	const attributesAt, inodeAt, deviceAt = 1, 4, 17
	name, err := syscall.BytePtrFromString(route)
	if err != nil {
		return identity{}, false, err
	}
	words, err := readProc(c, func() (words [32]uint64, _ error) { // struct statx
		_, _, errno := syscall.Syscall6(uintptr(abi.statx), 0, uintptr(unsafe.Pointer(name)), noFollow, wantsInode,
			uintptr(unsafe.Pointer(&words)), 0)
		if errno != 0 {
			return words, errno
		}
		return words, nil
	})
	return identity{words[deviceAt], words[inodeAt]}, words[attributesAt]&mountRoot != 0, err
}

// closedSources has the paths, by identity, of the closed (write-protected) files and folders that any command has
// bind-mounted. A mount outlasts a command that crashes, and a later command may then write through it.
var closedSources = struct {
	sync.Mutex
	paths map[identity]string
}{paths: map[identity]string{}}

// recordMount remembers the source of a bind mount. It returns the error with which the call fails, or 0.
func (f *Firewall) recordMount(c call, source operand) syscall.Errno {
	if f.sources == nil {
		f.sources = map[identity]string{}
	}
	if f.monitor != nil { // The mount may hide part of the run's copy of the source tree, so no later run may reuse it.
		f.monitor.LoseTrack()
	}
	if c.number == syscall.SYS_MOUNT && c.args[3]&(syscall.MS_BIND|syscall.MS_MOVE) == 0 {
		return 0
	}
	t, err := c.target(source, 0, false)
	if errors.Is(err, errUnreadable) {
		return f.refuse(c, "mount", err.Error())
	} else if len(f.sources) == maxRemembered {
		return syscall.ENOSPC // as when there are too many mounts
	}
	id, _, err := c.identify(t.route)
	if err != nil { // Without a source, the call either fails or needs no source.
		return 0
	}
	t.path = f.unmountedPath(c, t)
	f.sources[id] = t.path
	if !f.zoneOf(t).IsOpen() { // The source is write-protected.
		closedSources.Lock()
		defer closedSources.Unlock()
		closedSources.paths[id] = t.path
	}
	return 0
}

// sourceOf returns the path of a file that a command has bind-mounted elsewhere, or "".
func (f *Firewall) sourceOf(id identity) string {
	closedSources.Lock()
	defer closedSources.Unlock()
	return cmp.Or(f.sources[id], closedSources.paths[id])
}

func (f *Firewall) hasSources() bool {
	closedSources.Lock()
	defer closedSources.Unlock()
	return len(f.sources)+len(closedSources.paths) > 0
}

// unmountedPath returns the path that a file has without the bind mounts of the commands.
func (f *Firewall) unmountedPath(c call, t target) string {
	if !f.hasSources() || t.path == "" || strings.HasPrefix(t.path, "/proc/") {
		return t.path
	}
	at := t.place
	if t.use == creates || t.use == removes || t.use == renames || t.use == replaces { // These change the folder.
		at = place{path.Dir(at.path), parentOf(at.route)}
	}
	for ; ; at = (place{path.Dir(at.path), parentOf(at.route)}) {
		id, isMountRoot, _ := c.identify(at.route) // A file that does not exist is no mount.
		if source := f.sourceOf(id); isMountRoot && source != "" {
			return path.Join(source, t.path[len(at.path):])
		} else if at.path == "/" {
			return t.path
		}
	}
}
