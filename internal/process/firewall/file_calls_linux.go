package firewall

import (
	"encoding/binary"
	"errors"
	"maps"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/process/writes"
)

// A fileCall is a system call that changes files. The int fields here and in operand are positions of arguments,
// counted from 1, or 0 if the call has no such argument.
type fileCall struct {
	what      string // the operation, as messages name it
	operands  []operand
	openFlags int // If it is set, only a call with one of writeFlags changes the file.
}

// An operand is the group of arguments that together name one file.
type operand struct {
	use              use
	descriptor, path int // If both are set, the descriptor refers to a folder.
	atFlags          int // AT_SYMLINK_NOFOLLOW and the like
}

// A use is what a call does to a file.
type use int

const (
	opens          use = iota // opens it for writing, and may create it
	truncates                 // truncates it, and follows a symbolic link
	altersMetadata            // changes its metadata, and follows a symbolic link
	altersLink                // changes its metadata, and does not follow a symbolic link
	creates                   // fails if the file exists
	removes                   // fails unless the file exists
	renames                   // gives it another name
	links                     // gives it a further name, by which it could be changed
	replaces                  // is the destination of a renaming
)

const (
	writeFlags = syscall.O_WRONLY | syscall.O_RDWR | syscall.O_CREAT | syscall.O_TRUNC
	openat2    = 437
)

// fileCalls has the calls by their numbers. All other calls that change a file need a descriptor that is open for
// writing.
var fileCalls = func() map[uint32]fileCall {
	const fchmodat2, setxattrat, removexattrat, fileSetattr = 452, 463, 466, 469
	if abi.arch == 0 {
		return nil
	}
	byPath := func(u use, path int) []operand { return []operand{{use: u, path: path}} }
	at := func(u use, flags int) []operand { return []operand{{u, 1, 2, flags}} }
	byDescriptor := []operand{{use: altersMetadata, descriptor: 1}}
	renameat := fileCall{what: "rename", operands: []operand{{renames, 1, 2, 0}, {replaces, 3, 4, 0}}}
	calls := map[uint32]fileCall{
		syscall.SYS_OPENAT:    {"write", at(opens, 0), 3},
		openat2:               {"write", at(opens, 0), 0},
		syscall.SYS_TRUNCATE:  {"write", byPath(truncates, 1), 0},
		syscall.SYS_MKDIRAT:   {"mkdir", at(creates, 0), 0},
		syscall.SYS_MKNODAT:   {"write", at(creates, 0), 0},
		syscall.SYS_UNLINKAT:  {"remove", at(removes, 0), 0},
		syscall.SYS_SYMLINKAT: {"link", []operand{{creates, 2, 3, 0}}, 0},
		syscall.SYS_LINKAT:    {"link", []operand{{links, 1, 2, 5}, {creates, 3, 4, 0}}, 0},

		syscall.SYS_FCHMOD:       {"chmod", byDescriptor, 0},
		syscall.SYS_FCHMODAT:     {"chmod", at(altersMetadata, 0), 0},
		fchmodat2:                {"chmod", at(altersMetadata, 4), 0},
		syscall.SYS_FCHOWN:       {"chown", byDescriptor, 0},
		syscall.SYS_FCHOWNAT:     {"chown", at(altersMetadata, 5), 0},
		syscall.SYS_UTIMENSAT:    {"chtimes", at(altersMetadata, 4), 0},
		syscall.SYS_SETXATTR:     {"setxattr", byPath(altersMetadata, 1), 0},
		syscall.SYS_LSETXATTR:    {"setxattr", byPath(altersLink, 1), 0},
		syscall.SYS_FSETXATTR:    {"setxattr", byDescriptor, 0},
		syscall.SYS_REMOVEXATTR:  {"setxattr", byPath(altersMetadata, 1), 0},
		syscall.SYS_LREMOVEXATTR: {"setxattr", byPath(altersLink, 1), 0},
		syscall.SYS_FREMOVEXATTR: {"setxattr", byDescriptor, 0},
		setxattrat:               {"setxattr", at(altersMetadata, 3), 0},
		removexattrat:            {"setxattr", at(altersMetadata, 3), 0},
		fileSetattr:              {"setxattr", at(altersMetadata, 5), 0},
	}
	if runtime.GOARCH == "arm64" {
		const renameat1, renameat2 = 38, 276
		calls[renameat1], calls[renameat2] = renameat, renameat
		return calls
	}
	const ( // The C library makes these legacy calls, which only amd64 has.
		open, rename, mkdir, rmdir, creat, link, unlink, symlink = 2, 82, 83, 84, 85, 86, 87, 88
		chmod, chown, lchown, utime, mknod, utimes, futimesat    = 90, 92, 94, 132, 133, 235, 261
		renameat1, renameat2                                     = 264, 316
	)
	maps.Copy(calls, map[uint32]fileCall{
		renameat1: renameat, renameat2: renameat,
		open: {"write", byPath(opens, 1), 2}, creat: {"write", byPath(opens, 1), 0},
		mkdir: {"mkdir", byPath(creates, 1), 0}, mknod: {"write", byPath(creates, 1), 0},
		rmdir: {"remove", byPath(removes, 1), 0}, unlink: {"remove", byPath(removes, 1), 0},
		rename:  {"rename", append(byPath(renames, 1), byPath(replaces, 2)...), 0},
		link:    {"link", append(byPath(links, 1), byPath(creates, 2)...), 0},
		symlink: {"link", byPath(creates, 2), 0},
		chmod:   {"chmod", byPath(altersMetadata, 1), 0},
		chown:   {"chown", byPath(altersMetadata, 1), 0}, lchown: {"chown", byPath(altersLink, 1), 0},
		utime: {"chtimes", byPath(altersMetadata, 1), 0}, utimes: {"chtimes", byPath(altersMetadata, 1), 0},
		futimesat: {"chtimes", at(altersMetadata, 0), 0},
	})
	return calls
}()

// A target is a file that a call is about to change.
type target struct {
	place  // where the file is; it need not exist
	use    use
	exists bool
	flags  uint64 // the flags of an open call
}

// errUnreadable is the error for a caller whose memory or descriptors this process may not read.
var errUnreadable = errors.New(writes.Unreadable)

// targets returns the files that a call changes. If the error is a syscall.Errno, the call must fail with it.
func (c call) targets(change fileCall) (all []target, _ error) {
	const resolveInRoot = 0x10
	flags, isRooted := uint64(syscall.O_CREAT), false
	if change.openFlags > 0 {
		flags = c.args[change.openFlags-1]
	} else if c.number == openat2 {
		var how [24]byte // struct open_how
		if _, err := c.read(c.args[2], how[:]); err != nil {
			return nil, err
		}
		flags, isRooted = binary.NativeEndian.Uint64(how[:]), binary.NativeEndian.Uint64(how[16:])&resolveInRoot != 0
		if flags&writeFlags == 0 {
			return nil, nil
		}
	}
	for _, o := range change.operands {
		t, err := c.target(o, flags, isRooted)
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

// target returns the file of an operand. With isRooted, the operand's folder stands for the root.
func (c call) target(o operand, openFlags uint64, isRooted bool) (t target, err error) {
	const workingFolder, noFollow, follow, emptyPath, temporaryFile = -100, 0x100, 0x400, 0x1000, 0o20000000
	t = target{use: o.use, flags: openFlags}
	base, name, at := "cwd", "", uint64(0)
	if o.descriptor > 0 && int32(c.args[o.descriptor-1]) != workingFolder {
		base = "fd/" + strconv.Itoa(int(int32(c.args[o.descriptor-1])))
	}
	if o.atFlags > 0 {
		at = c.args[o.atFlags-1]
	}
	hasPath := o.path > 0 && c.args[o.path-1] != 0
	if hasPath {
		if name, err = c.readString(c.args[o.path-1]); err != nil {
			return t, err
		}
	}
	if hasPath && name == "" && at&emptyPath == 0 {
		return t, syscall.ENOENT
	} else if name == "" {
		t.place, err = c.openFile(c.proc(base))
		t.exists = true
		return t, err
	}
	const exclusive = syscall.O_CREAT | syscall.O_EXCL
	follows := at&follow != 0
	switch o.use {
	case opens:
		follows = openFlags&syscall.O_NOFOLLOW == 0 && openFlags&exclusive != exclusive
		if openFlags&temporaryFile != 0 { // The call creates a file without a name in the folder.
			name, t.flags = name+"/#unnamed", syscall.O_CREAT
		}
	case truncates, altersMetadata, altersLink:
		follows = o.use != altersLink && at&noFollow == 0 || strings.HasSuffix(name, "/")
	default:
	}
	root := "root"
	if isRooted {
		root = base
	}
	t.place, t.exists, err = c.resolve(root, base, name, follows)
	return t, err
}
