// Added to package runtime by windtunnel: the system calls that the guard against writes checks on Linux and macOS.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// A seededUse is what a call does to a file.
type seededUse uint8

const (
	seededAlters   seededUse = iota // changes the file's metadata, or adds a hard link to it
	seededRewrites                  // changes the file's content
	seededFills                     // changes the file's content, and creates the file if it is missing
	seededCreates                   // creates the file, and fails if it exists
	seededRemoves                   // removes the file, or moves it away
	seededReplaces                  // replaces the file, as the destination of a rename
	seededExposes                   // lets the file and all below it change under names that the guard does not see
)

// A seededOperand names a file that a call changes.
type seededOperand struct {
	use     seededUse
	folder  uintptr // a descriptor, or seededHere (AT_FDCWD)
	name    string  // relative to folder; empty for the file of that descriptor
	follows bool    // the call follows a link at the end of name
}

// seededGuardFileFunction is called on the system stack before a system call, which has the name of its C function. It
// returns the error with which the call fails, or 0 if it may proceed.
func seededGuardFileFunction(function string, a [5]uintptr) (errno uintptr) {
	const here, noFollow = seededHere, seededAtNoFollow
	switch function {
	case "open":
		return seededGuardOpen(here, a[0], a[1])
	case "creat":
		return seededGuardOpen(here, a[0], _O_CREAT)
	case "openat":
		return seededGuardOpen(a[0], a[1], a[2])
	case "truncate":
		return seededJudge(seededAt(seededRewrites, here, a[0], 0))
	case "fchmod", "fchown", "ftruncate", "futimes", "fchflags", "fsetxattr", "fremovexattr", "fsetattrlist":
		return seededJudge(seededOperand{use: seededAlters, folder: a[0]})
	case "chmod", "chown", "utimes", "chflags", "setxattr", "removexattr", "setattrlist":
		return seededJudge(seededAt(seededAlters, here, a[0], 0))
	case "lchown", "lsetxattr", "lremovexattr":
		return seededJudge(seededAt(seededAlters, here, a[0], noFollow))
	case "futimesat":
		return seededJudge(seededAt(seededAlters, a[0], a[1], 0))
	case "setxattrat":
		return seededJudge(seededAt(seededAlters, a[0], a[1], a[2]))
	case "fchmodat", "utimensat":
		return seededJudge(seededAt(seededAlters, a[0], a[1], a[3]))
	case "fchownat", "file_setattr":
		return seededJudge(seededAt(seededAlters, a[0], a[1], a[4]))
	case "mkdir", "mkfifo", "mknod":
		return seededJudge(seededAt(seededCreates, here, a[0], noFollow))
	case "mkdirat", "mknodat":
		return seededJudge(seededAt(seededCreates, a[0], a[1], noFollow))
	case "symlink":
		return seededJudge(seededAt(seededCreates, here, a[1], noFollow))
	case "symlinkat":
		return seededJudge(seededAt(seededCreates, a[1], a[2], noFollow))
	case "clonefile":
		return seededJudge(seededAt(seededFills, here, a[1], 0))
	case "fclonefileat":
		return seededJudge(seededAt(seededFills, a[1], a[2], 0))
	case "clonefileat":
		return seededJudge(seededAt(seededFills, a[2], a[3], 0))
	case "bind":
		return seededGuardBind(a[1], a[2])
	case "rmdir", "unlink":
		return seededJudge(seededAt(seededRemoves, here, a[0], noFollow))
	case "unlinkat":
		return seededJudge(seededAt(seededRemoves, a[0], a[1], noFollow))
	case "exchangedata":
		return seededJudge(seededAt(seededRewrites, here, a[0], 0), seededAt(seededRewrites, here, a[1], 0))
	case "rename", "renamex_np":
		return seededGuardFileFunction("renameat", [5]uintptr{here, a[0], here, a[1]})
	case "renameat", "renameatx_np":
		from, to := seededAt(seededRemoves, a[0], a[1], noFollow), seededAt(seededReplaces, a[2], a[3], noFollow)
		return seededJudge(from, to)
	case "link":
		return seededGuardFileFunction("linkat", [5]uintptr{here, a[0], here, a[1], seededAtFollow * shm.IsDarwin})
	case "linkat":
		from := seededAt(seededAlters, a[0], a[1], a[4])
		from.follows = a[4]&seededAtFollow != 0
		return seededJudge(from, seededAt(seededCreates, a[2], a[3], noFollow))
	}
	return 0
}

// seededAt returns the operand for a C string, which may be nil, and flags such as AT_SYMLINK_NOFOLLOW.
func seededAt(use seededUse, folder, name, flags uintptr) seededOperand {
	const invalid = ^uintptr(0)
	o := seededOperand{use: use, folder: folder, follows: flags&seededAtNoFollow == 0}
	if name >= minLegalPointer {
		o.name = gostringnocopy((*byte)(unsafe.Pointer(name)))
	}
	switch {
	case o.name != "", name == 0:
	case flags&seededAtEmptyPath == 0: // The kernel rejects the call.
		o.folder = invalid
	case seededIsHere(folder):
		o.name = "."
	}
	return o
}

func seededGuardOpen(folder, name, flags uintptr) (errno uintptr) {
	const readWrite, exclusive = 2, _O_CREAT | seededOpenExclusive
	if flags&(_O_WRONLY|readWrite|_O_CREAT|_O_TRUNC) == 0 {
		return 0
	}
	o := seededAt(seededRewrites, folder, name, 0)
	o.follows = flags&seededOpenNoFollow == 0
	switch {
	case flags&seededOpenUnnamed != 0: // The file appears in a folder only by linkat.
		return 0
	case flags&exclusive == exclusive:
		o.use, o.follows = seededCreates, false
	case flags&_O_CREAT != 0:
		o.use = seededFills
	}
	return seededJudge(o)
}

// seededGuardBind judges the file of a Unix socket. Abstract sockets, whose names begin with a zero, have none.
func seededGuardBind(address, size uintptr) (errno uintptr) {
	const unix, pathAt, maxSize = 1, 2, 255
	size = uintptr(uint32(size))
	if address < minLegalPointer || size <= pathAt || size > maxSize {
		return 0
	}
	bytes, end := (*[maxSize]byte)(unsafe.Pointer(address))[:size], pathAt
	if bytes[shm.IsDarwin] != unix { // On macOS, the length comes before the family.
		return 0
	}
	for end < len(bytes) && bytes[end] != 0 {
		end++
	}
	name := slicebytetostringtmp(&bytes[pathAt], end-pathAt)
	return seededJudge(seededOperand{use: seededReplaces, folder: seededHere, name: name, follows: GOOS == "darwin"})
}

// seededTargetPaths has the paths of the operands of a call.
var seededTargetPaths [2][shm.MaxPath]byte

// seededJudge ends the process if a call would change a protected file. A call that would fail anyway is not refused,
// because tests make such calls on purpose. seededJudge then returns that call's error, and the call is skipped, so
// that it cannot hit a file that the user creates meanwhile.
func seededJudge(operands ...seededOperand) (errno uintptr) {
	lock(&seededGuardState.mu)
	var targets [len(seededTargetPaths)]seededTarget
	closed := "" // the first path that the run may not change
	for i := 0; i < len(operands) && errno == 0; i++ {
		o := operands[i]
		targets[i], errno = seededReach(&seededTargetPaths[i], o.folder, o.name, o.follows) // resolves the path
		if path := targets[i].path; closed == "" && path != "" && !seededZoneOf(path).IsOpen() {
			closed = path // The run may change only paths in open zones, such as its temporary folder.
		}
	}
	for i := 0; i < len(operands) && errno == 0; i++ {
		switch t, use := targets[i], operands[i].use; {
		case t.path == "":
		case closed != "":
			errno = t.failure(use)
		case t.isAbove || use == seededExposes: // isAbove: only an ancestor of the file is known
			seededUses(shm.UsesUnlistedFiles) // records that the list of changed files may be incomplete
		case use != seededCreates || !t.exists:
			seededListChange(t.path)
		}
	}
	if closed != "" && errno == 0 {
		seededRefuse(closed)
	}
	unlock(&seededGuardState.mu)
	return errno
}

// failure returns the error that a call would also get without the guard, or 0.
func (t seededTarget) failure(use seededUse) (errno uintptr) {
	mayCreate := use == seededFills || use == seededCreates || use == seededReplaces
	switch {
	case t.isAbove, t.path == seededUnresolved:
		return 0
	case !t.exists && !mayCreate:
		return seededENOENT
	case t.exists && use == seededCreates:
		return seededEEXIST
	case use == seededAlters, use == seededExposes:
		return 0
	case t.isFolder && (use == seededFills || use == seededRewrites):
		return seededEISDIR
	case t.exists && (use == seededFills || use == seededRewrites):
		return seededCheckWritable(seededArgument(t.path)) // seededArgument makes a C string.
	}
	folder, _ := seededSplitName(t.path)
	return seededCheckWritable(seededArgument(folder))
}
