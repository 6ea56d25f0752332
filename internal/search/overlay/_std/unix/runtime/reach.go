// Added to package runtime by windtunnel: it finds the file that a path in a system call refers to. The kernel resolves
// the path's folders. All of this runs on the system stack, under seededGuardState.mu.

package runtime

import (
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededENOENT       = 2
	seededEBADF        = 9
	seededEACCES       = 13
	seededEEXIST       = 17
	seededENOTDIR      = 20
	seededEISDIR       = 21
	seededEINVAL       = 22
	seededENAMETOOLONG = 36*shm.IsLinux + 63*shm.IsDarwin
	seededELOOP        = 40*shm.IsLinux + 62*shm.IsDarwin
)

// A seededTarget is the file that a system call acts on.
type seededTarget struct {
	path             string // absolute, or seededUnresolved; empty if there is no file in a folder, as for a pipe
	exists, isFolder bool
	isAbove          bool // path is an ancestor of the file, whose own path is too long for the kernel to tell
}

// seededNames has buffers for the name in a system call, and for the texts of the last two symbolic links.
var seededNames struct {
	argument [shm.MaxPath + 1]byte
	links    [2][shm.MaxPath]byte
}

// seededArgument returns the address of a copy of a name with a zero at its end. It is valid until the next call.
func seededArgument(name string) uintptr {
	seededNames.argument[copy(seededNames.argument[:shm.MaxPath], name)] = 0
	return uintptr(unsafe.Pointer(&seededNames.argument))
}

func seededIsHere(folder uintptr) bool { return uint32(folder^seededHere) == 0 } // is it AT_FDCWD?

// seededSplitName returns the folder of a name, and its last element.
func seededSplitName(name string) (folder, last string) {
	for at := len(name); at > 0; at-- {
		if name[at-1] == '/' {
			return name[:at], name[at:]
		}
	}
	return ".", name
}

// seededRealPath returns the path of a file with the links in its folders resolved.
func seededRealPath(buffer *[shm.MaxPath]byte, name string) string {
	if t, _ := seededReach(buffer, seededHere, name, false); t.exists && !t.isAbove {
		return t.path
	}
	return ""
}

// seededReach resolves name relative to the descriptor folder. follows says whether to follow a final symbolic link.
func seededReach(buffer *[shm.MaxPath]byte, folder uintptr, name string, follows bool) (_ seededTarget, errno uintptr) {
	if name == "" {
		return seededTargetOf(buffer, folder), 0
	}
	const maxLinks = 40
	for links := 0; links <= maxLinks; links++ {
		t, link, errno := seededStep(buffer, &seededNames.links[links%2], folder, name, follows)
		if links > 0 {
			closefd(int32(folder))
		}
		if link.text == "" {
			return t, errno
		}
		folder, name, follows = link.folder, link.text, true
	}
	closefd(int32(folder))
	return seededTarget{}, seededELOOP
}

// A seededLink is a symbolic link that a system call follows.
type seededLink struct {
	folder uintptr // a descriptor that the caller closes
	text   string
}

// seededStep is one step of seededReach: it returns a final link instead of following it, and stores its text in text.
func seededStep(
	buffer, text *[shm.MaxPath]byte, folder uintptr, name string, follows bool,
) (t seededTarget, link seededLink, errno uintptr) {
	for len(name) > 1 && name[len(name)-1] == '/' { // A trailing slash forces a link to be followed.
		name, follows = name[:len(name)-1], true
	}
	n, errno := seededAskLink(folder, seededArgument(name), text)
	follows, exists := follows && errno == 0, errno != seededENOENT
	switch errno {
	case 0, seededENOENT:
	case seededEINVAL: // Not a link. Ask the kernel how a folder is spelled, and where ".." leads.
		if fd, errno := seededOpenFolder(folder, seededArgument(name)); errno == 0 {
			t = seededTakeTargetOf(buffer, fd)
			t.isFolder = true
			return t, link, 0
		}
	case seededEBADF, seededEACCES, seededENOTDIR, seededENAMETOOLONG, seededELOOP:
		return t, link, errno
	default:
		return seededTarget{path: seededUnresolved}, link, 0
	}
	if follows {
		if fd, ok := seededOpenBehindLink(folder, seededArgument(name)); ok {
			return seededTakeTargetOf(buffer, fd), link, 0
		}
	}
	above, last := seededSplitName(name)
	parent, errno := seededOpenFolder(folder, seededArgument(above))
	switch {
	case errno == seededENOENT:
		return t, link, errno
	case errno != 0:
		return seededTarget{path: seededUnresolved}, link, 0
	case follows && n > 0:
		return t, seededLink{parent, unsafe.String(&text[0], n)}, 0
	}
	return seededTakeTargetOf(buffer, parent).entry(buffer, last, exists), link, 0
}

// entry returns the file called name in the folder t, whose path is in buffer.
func (t seededTarget) entry(buffer *[shm.MaxPath]byte, name string, exists bool) seededTarget {
	if GOOS == "darwin" && t.path == "/dev/fd" && exists { // Its entries are not links.
		fd := uintptr(0)
		for i := range len(name) {
			fd = fd*10 + uintptr(name[i]-'0')
		}
		return seededTargetOf(buffer, fd)
	}
	n := len(stringslite.TrimSuffix(t.path, "/"))
	switch {
	case t.path == "", t.path == seededUnresolved, name == ".", name == "..", n+1+len(name) > len(buffer):
		return seededTarget{path: seededUnresolved}
	case t.isAbove:
		return t
	}
	buffer[n] = '/'
	return seededTarget{path: unsafe.String(&buffer[0], n+1+copy(buffer[n+1:], name)), exists: exists}
}

// seededTakeTargetOf is seededTargetOf, and closes the descriptor.
func seededTakeTargetOf(buffer *[shm.MaxPath]byte, fd uintptr) seededTarget {
	t := seededTargetOf(buffer, fd)
	closefd(int32(fd))
	return t
}

// seededTargetOf returns the file of a descriptor.
func seededTargetOf(buffer *[shm.MaxPath]byte, fd uintptr) (t seededTarget) {
	path, errno := seededAskPath(buffer, fd)
	for errno == seededENAMETOOLONG {
		below := fd
		fd, errno = seededOpenFolder(below, seededArgument(".."))
		if t.isAbove {
			closefd(int32(below))
		}
		t.isAbove = errno == 0
		if t.isAbove {
			path, errno = seededAskPath(buffer, fd)
		}
	}
	if t.isAbove {
		closefd(int32(fd))
	}
	if errno != 0 {
		return seededTarget{path: seededUnresolved}
	}
	t.path, t.exists = path, true
	return t
}
