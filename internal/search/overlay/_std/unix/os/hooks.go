// Added to package os by windtunnel: signals that a seeded test sends to its own process, and the times of files.

package os

import (
	"syscall"
	_ "unsafe"
)

//go:linkname seededSignalSelf syscall.seededSignalSelf
func seededSignalSelf(pid int, s syscall.Signal) bool

func seededOpened(fd int) seededFile { // identifies a regular file that was just opened; zero for other files
	var file syscall.Stat_t
	if !seededInBubble() || syscall.Fstat(fd, &file) != nil || file.Mode&syscall.S_IFMT != syscall.S_IFREG {
		return seededFile{}
	}
	seededStat(&file) // gives a newly created file the current virtual time
	return seededFile{uint64(file.Dev), file.Ino}
}

// seededStat replaces the times of a file (mtime, ctime, atime) by virtual times. seededFileTime keeps one time for
// each device and inode, so ctime and atime are each tracked under a fake device number.
func seededStat(file *syscall.Stat_t) {
	if !seededInBubble() {
		return
	}
	times := seededTimes(file)
	changed := *times[0]
	for i, t := range times {
		if i > 0 && *t == changed {
			*t = *times[0]
			continue
		}
		*t = syscall.NsecToTimespec(seededFileTime(uint64(file.Dev)+uint64(i)<<62, file.Ino, t.Nano()))
	}
}
