// Added to package os by windtunnel: the times of files. A file is known by its index.

package os

import (
	"internal/poll"
	"syscall"
)

// seededOpened is called with the result of OpenFile, which may be nil.
func (f *File) seededOpened() {
	if f == nil || !seededInBubble() {
		return
	}
	poll.SeededAsOnLinux()
	var file syscall.ByHandleFileInformation
	if syscall.GetFileInformationByHandle(f.pfd.Sysfd, &file) == nil {
		f.seeded.inode = uint64(file.FileIndexHigh)<<32 | uint64(file.FileIndexLow)
		seededFileTime(0, f.seeded.inode, file.LastWriteTime.Nanoseconds()) // if it is new, it is from now
	}
}

// seededStat replaces the time of the latest change. fs may be nil.
func (fs *fileStat) seededStat() {
	if fs != nil && seededInBubble() {
		changed := seededFileTime(0, uint64(fs.idxhi)<<32|uint64(fs.idxlo), fs.LastWriteTime.Nanoseconds())
		fs.LastWriteTime = syscall.NsecToFiletime(changed)
	}
}
