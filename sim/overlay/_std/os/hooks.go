// Added to package os by windtunnel: signals that a seeded test sends to its own process, processes that it waits for,
// and the times of files.

package os

import (
	"internal/poll"
	"internal/syscall/unix"
	"syscall"
	_ "unsafe"
)

//go:linkname seededSignalSelf syscall.seededSignalSelf
func seededSignalSelf(pid int, s syscall.Signal) bool

//go:linkname seededHostname runtime.seededHostname
func seededHostname() string

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool

//go:linkname seededSeeksSocket runtime.seededSeeksSocket
//go:noescape
func seededSeeksSocket(path string)

//go:linkname seededFileChanged runtime.seededFileChanged
func seededFileChanged(device, inode uint64)

//go:linkname seededFileSet runtime.seededFileSet
func seededFileSet(stamp int64)

//go:linkname seededFileTime runtime.seededFileTime
func seededFileTime(device, inode uint64, stamp int64) int64

// seededAwaitExit waits for the end of a process as for a descriptor that becomes ready. Then the system call that
// follows does not block.
func seededAwaitExit(pid int) {
	if !seededInBubble() || pid <= 0 {
		return
	}
	handle, err := unix.PidFDOpen(pid, 0)
	if err != nil {
		return
	}
	process := poll.FD{Sysfd: int(handle)}
	defer process.Close()
	if process.Init("file", true) != nil {
		return
	}
	process.RawRead(func(uintptr) bool {
		var ended unix.SiginfoChild
		const now = syscall.WEXITED | syscall.WNOWAIT | syscall.WNOHANG
		err := unix.Waitid(unix.P_PID, pid, &ended, now, nil)
		return ended.Pid != 0 || err != nil && err != syscall.EINTR
	})
}

// seededFile is a regular file that is open. It is empty for other files, and in a program that runs as usual.
type seededFile struct{ device, inode uint64 }

func seededOpened(fd int) seededFile {
	var file syscall.Stat_t
	if !seededInBubble() || syscall.Fstat(fd, &file) != nil || file.Mode&syscall.S_IFMT != syscall.S_IFREG {
		return seededFile{}
	}
	seededStat(&file) // if it is new, it is from now
	return seededFile{uint64(file.Dev), file.Ino}
}

// write is called before the file is changed.
func (f seededFile) write() {
	if f.inode != 0 {
		seededFileChanged(f.device, f.inode)
	}
}

// seededStat replaces the times of a file. Those other than that of the latest change have a device of their own.
func seededStat(file *syscall.Stat_t) {
	if !seededInBubble() {
		return
	}
	changed := file.Mtim
	for i, t := range []*syscall.Timespec{&file.Mtim, &file.Ctim, &file.Atim} {
		if i > 0 && *t == changed {
			*t = file.Mtim
			continue
		}
		*t = syscall.NsecToTimespec(seededFileTime(uint64(file.Dev)+uint64(i)<<62, file.Ino, t.Nano()))
	}
}
