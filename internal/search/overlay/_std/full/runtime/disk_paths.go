// Added to package runtime by windtunnel: the paths of a program that has a disk of its own. The disk is a folder of
// the real machine that the program takes for its root. The prefix "seeded" marks windtunnel's own names.
//
// Each path is resolved here, one name at a time, as the kernel would do it after chroot. The kernel then gets a path
// without links and without "..", which cannot lead out of the folder.

package runtime

import (
	"internal/bytealg"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

const (
	seededMaxPath  = 4096 // PATH_MAX, which includes the final zero
	seededMaxLinks = 40   // MAXSYMLINKS
)

// seededDiskResolve translates the paths in call, a system call's number and arguments, to paths in the disk's folder.
func seededDiskResolve(call *[7]uintptr) (errno uintptr) {
	paths, buffer := seededDiskPaths(call[0]), 0
	if call[0] == sys_symlinkat {
		if call[1], errno = seededDiskLinkTarget(call[1], &seededScratch().paths[1]); errno != 0 {
			return errno
		}
	}
	for i := range call {
		if paths&(1<<i) == 0 {
			continue
		}
		from := linux_AT_FDCWD
		if i > 1 && call[0] != sys_inotify_add_watch {
			from = call[i-1]
		}
		w := seededWalk{
			path: &seededScratch().paths[buffer], last: seededDiskLast(call, i),
			modifies: seededDiskModifies(call), opens: call[0] == sys_openat,
			removesFolder: call[0] == sys_unlinkat && call[3] == linux_AT_REMOVEDIR,
		}
		buffer++
		if text := seededGoString(call[i]); text != "" {
			call[i], errno = w.resolve(from, text)
		} else if w.modifies { // With an empty path, the call acts on the descriptor itself.
			errno = seededDiskCheckDescriptor(from)
		}
		if errno != 0 {
			return errno
		}
	}
	return 0
}

// seededDiskCopyBorrowed is called before an open. If the program is about to write to a file that it would read
// from the real machine (see borrow), the host puts a copy on the disk.
func seededDiskCopyBorrowed(call *[7]uintptr) {
	if call[3]&linux_O_ACCMODE == 0 || call[3]&(linux_O_CREAT|linux__O_TMPFILE) != 0 {
		return
	}
	read := [7]uintptr{sys_openat, call[1], call[2], call[3] & linux_O_NOFOLLOW}
	if seededDiskResolve(&read) != 0 {
		return
	}
	path := seededGoString(read[2])
	if !seededIsBorrowable(path) || seededIsBelow(path, seededDiskRoot()) {
		return
	}
	if s, ok := seededFstatat(linux_AT_FDCWD, read[2], true); ok && s.mode()&linux_S_IFMT == linux_S_IFREG {
		r := seededDiskRecord{Kind: shm.Borrowed}
		r.add(path, "", nil, 0)
		seededDiskAwaitHost()
	}
}

// seededDiskLinkTarget returns what a new symbolic link contains. An absolute target begins with the disk's folder, so
// that C code and other programs can follow it, too.
func seededDiskLinkTarget(target uintptr, buffer *[seededMaxPath]byte) (stored, errno uintptr) {
	text, root := seededGoString(target), seededDiskRoot()
	if text == "" || text[0] != '/' || seededIsOfMachine(text) || seededIsBelow(text, root) {
		return target, 0
	}
	if len(root)+len(text) >= len(buffer) {
		return 0, linux_ENAMETOOLONG
	}
	return seededCString(buffer[:], copy(buffer[:], root)+copy(buffer[len(root):], text)), 0
}

// seededWalk resolves one path.
type seededWalk struct {
	last          seededLast // what the call does if the last name is a symbolic link
	modifies      bool       // The call may change the file that the path names.
	opens         bool       // The call is openat.
	removesFolder bool

	// path[:root] is the disk's folder, and path[root:end] is the part that is resolved so far.
	path      *[seededMaxPath]byte
	root, end int
	next      int // The unresolved names begin at this index of seededDisk.pending.
}

// resolve returns the path on the machine. A relative path begins at the folder that the descriptor from has open.
func (w *seededWalk) resolve(from uintptr, text string) (path, errno uintptr) {
	if errno := w.begin(from, text); errno != 0 {
		return 0, errno
	}
	for links, dots := 0, 0; ; {
		name := w.take()
		switch name {
		case "":
			return w.finishAtFolder(dots)
		case ".":
			dots = 1
			continue
		case "..":
			dots = 2
			if s, ok := seededFstatat(linux_AT_FDCWD, w.real(), false); !ok || s.mode()&linux_S_IFMT != linux_S_IFDIR {
				return w.finish("/_") // The kernel reports the right error for this path.
			}
			w.pop()
			continue
		}
		if !w.push(name) {
			return 0, linux_ENAMETOOLONG
		}
		target, errno := seededReadLink(linux_AT_FDCWD, w.real())
		isLast, slash := w.isLast(), w.next < len(seededDisk.pending)
		follows := !isLast || w.last == seededFollow || w.last == seededFollowSlash && slash ||
			w.last == seededFollowName && !slash // seededFollowName follows a link only if no slash comes after it.
		switch {
		case errno == linux_ENOENT && !w.modifies && w.mayBorrow():
			return w.borrow()
		case isLast && (errno != 0 || !follows):
			return w.finish(w.pending())
		case errno == linux_EINVAL: // The name is not a link.
			continue
		case errno != 0:
			return w.finish("/_")
		case w.isOpaque(name, target):
			return w.finishOpaque(target)
		}
		links++
		if links > seededMaxLinks {
			return 0, linux_ELOOP
		}
		w.pop()
		if !w.insert(target) {
			return 0, linux_ENAMETOOLONG
		}
	}
}

func (w *seededWalk) begin(from uintptr, text string) (errno uintptr) {
	w.root = copy(w.path[:], seededDiskRoot())
	w.end, w.next = w.root, len(seededDisk.pending)
	if len(text) >= seededMaxPath || !w.insert(text) {
		return linux_ENAMETOOLONG
	}
	if text[0] == '/' {
		return 0
	}
	// Resolve the starting folder's path, too. It may be a folder of the real machine, at a path where the disk has a
	// symbolic link.
	folder, errno := seededPathOf(from)
	switch {
	case errno != 0:
		return errno
	case folder[0] != '/':
		return linux_ENOTDIR
	case !w.insert("/") || !w.insert(folder):
		return linux_ENAMETOOLONG
	}
	return 0
}

// insert puts a path before the names that are left.
func (w *seededWalk) insert(path string) (ok bool) {
	if path[0] == '/' {
		path, w.end = seededDiskStrip(path), w.root
	}
	if len(path) > w.next {
		return false
	}
	w.next -= copy(seededDisk.pending[w.next-len(path):], path)
	return true
}

func (w *seededWalk) pending() string { return seededString(seededDisk.pending[w.next:]) }

// resolved returns the path so far, as the program sees it. It is empty for the root.
func (w *seededWalk) resolved() string { return seededString(w.path[w.root:w.end]) }

// take removes the next name from those that are left. It is empty if there is none.
func (w *seededWalk) take() string {
	text, start := w.pending(), 0
	for start < len(text) && text[start] == '/' {
		start++
	}
	end := start
	for end < len(text) && text[end] != '/' {
		end++
	}
	w.next += end
	if w.resolved() == "/proc" && seededIsNodePid(text[start:end]) {
		return seededString(seededDisk.pid)
	}
	return text[start:end]
}

func (w *seededWalk) isLast() bool { // reports whether no name is left
	for _, c := range seededDisk.pending[w.next:] {
		if c != '/' {
			return false
		}
	}
	return true
}

func (w *seededWalk) push(name string) (ok bool) { return w.add("/") && w.add(name) }

func (w *seededWalk) add(text string) (ok bool) {
	if w.end+len(text) >= len(w.path) {
		return false
	}
	w.end += copy(w.path[w.end:], text)
	return true
}

func (w *seededWalk) pop() {
	for w.end > w.root {
		w.end--
		if w.path[w.end] == '/' {
			return
		}
	}
}

// real returns the path so far, as the kernel needs it.
func (w *seededWalk) real() uintptr {
	if seededIsOfMachine(w.resolved()) {
		return seededCString(w.path[w.root:], w.end-w.root)
	}
	return seededCString(w.path[:], w.end)
}

// finish adds an ending to the path. Of the machine's own files, only some devices may be written to.
func (w *seededWalk) finish(ending string) (path, errno uintptr) {
	if w.modifies && seededIsOfMachine(w.resolved()) && !(w.opens && seededIsWritableDevice(w.resolved())) {
		return 0, linux_EROFS
	}
	if !w.add(ending) {
		return 0, linux_ENAMETOOLONG
	}
	return w.real(), 0
}

// finishAtFolder ends a path that is the root, or that ends in "." or "..". No call may remove or rename that.
func (w *seededWalk) finishAtFolder(dots int) (path, errno uintptr) {
	switch {
	case w.removesFolder && dots == 0:
		return 0, linux_EBUSY
	case w.removesFolder && dots == 2:
		return 0, linux_ENOTEMPTY
	}
	return w.finish("/.")
}

// mayBorrow reports whether a path that the disk lacks may be read from the real machine, as for programs and settings.
func (w *seededWalk) mayBorrow() bool {
	return w.resolved() == seededString(seededDisk.program) || seededIsBorrowable(w.resolved())
}

func seededIsBorrowable(path string) bool {
	return seededIsBelow(path, "/etc", "/usr", "/bin", "/sbin", "/lib", "/lib64")
}

// borrow redirects a read-only call to the file of the real machine. The kernel resolves the rest of the path.
func (w *seededWalk) borrow() (path, errno uintptr) {
	if w.resolved() == seededString(seededDisk.program) {
		w.end = w.root
		w.add(seededString(seededDisk.binary))
	}
	if !w.add(w.pending()) {
		return 0, linux_ENAMETOOLONG
	}
	return seededCString(w.path[w.root:], w.end-w.root), 0
}

// isOpaque reports whether a link is one of those in /proc that lead to something that has no path on the disk: a pipe,
// a file without a name, the program's binary or its output.
func (w *seededWalk) isOpaque(name, target string) bool {
	if !seededIsBelow(w.resolved(), "/proc") {
		return false
	}
	if target[0] != '/' {
		return bytealg.IndexByteString(target, ':') >= 0
	}
	s, _ := seededFstatat(linux_AT_FDCWD, w.real(), true)
	return name == "exe" || stringslite.HasSuffix(target, " (deleted)") || s.isOutput()
}

// finishOpaque leaves an opaque link to the kernel. The program may open its own descriptors again, and change those
// that are on its disk.
func (w *seededWalk) finishOpaque(target string) (path, errno uintptr) {
	if w.pending() != "" {
		return 0, linux_ENOTDIR
	}
	rest, isOwn := stringslite.CutPrefix(w.resolved()[len("/proc/"):], seededString(seededDisk.pid))
	isOwn = isOwn && stringslite.HasPrefix(rest, "/fd/")
	if w.modifies && !(isOwn && (w.opens || seededIsBelow(target, seededDiskRoot()))) {
		return 0, linux_EROFS
	}
	return w.real(), 0
}

// seededIsOfMachine reports whether a path always names a file of the real machine, and not a file of the disk.
func seededIsOfMachine(path string) bool {
	return seededIsBelow(path, "/dev", "/proc", "/sys") && !seededIsBelow(path, "/dev/shm")
}

// seededIsBelow reports whether a path is one of some folders, or below one.
func seededIsBelow(path string, folders ...string) bool {
	for _, folder := range folders {
		if stringslite.HasPrefix(path, folder) && (len(path) == len(folder) || path[len(folder)] == '/') {
			return true
		}
	}
	return false
}

// seededIsNodePid reports whether a name is the node's simulated process ID.
func seededIsNodePid(name string) bool {
	var digits [20]byte
	return seededNode != nil && name == seededString(itoa(digits[:], seededNode.Pid))
}

func seededDiskRoot() string {
	return seededString(seededDisk.memory.Root[:seededDisk.memory.RootLen])
}

// seededDiskStrip returns a path of the machine as the program sees it.
func seededDiskStrip(path string) string {
	root := seededDiskRoot()
	switch {
	case path == root:
		return "/"
	case seededIsBelow(path, root):
		return path[len(root):]
	}
	return path
}

// seededPathOf returns the real path of a descriptor. It is valid until the next call of seededReadLink.
func seededPathOf(fd uintptr) (path string, errno uintptr) {
	var name [48]byte
	var digits [20]byte
	n := copy(name[:], "/proc/self/cwd")
	if uint32(fd) != uint32(linux_AT_FDCWD&(1<<32-1)) {
		n = copy(name[:], "/proc/self/fd/")
		n += copy(name[n:], itoa(digits[:], uint64(uint32(fd))))
	}
	if path, errno = seededReadLink(linux_AT_FDCWD, seededCString(name[:], n)); errno == linux_ENOENT {
		errno = linux_EBADF
	}
	return path, errno
}

// seededReadLink returns the target of a symbolic link, which is valid until the next call.
func seededReadLink(from, path uintptr) (target string, errno uintptr) {
	buffer := &seededDisk.link
	n, errno := seededSystemCall(sys_readlinkat, from, path, uintptr(unsafe.Pointer(buffer)), seededMaxPath)
	if errno != 0 {
		return "", errno
	}
	return seededString(buffer[:n]), 0
}

// seededGoString returns the C string at an address, which may be 0.
func seededGoString(address uintptr) string { return gostringnocopy((*byte)(unsafe.Pointer(address))) }

func seededString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// seededCString makes a C string of the first n bytes of a buffer, and returns its address.
func seededCString(buffer []byte, n int) uintptr {
	buffer[n] = 0
	return uintptr(unsafe.Pointer(&buffer[0]))
}
