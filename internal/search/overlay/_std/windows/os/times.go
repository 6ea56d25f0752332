// Added to package os by windtunnel: the virtual times of files. Windows's file index serves as the inode number.

package os

import (
	"internal/poll"
	"syscall"
)

const seededDevice = 1 // the device number of all files

// seededOpened is called with the result of OpenFile, which may be nil.
func (f *File) seededOpened() {
	if f == nil || !seededInBubble() { // seededInBubble: whether this goroutine runs in the simulation
		return
	}
	poll.SeededAsOnLinux() // initializes the poller, as opening a file does on Linux
	var file syscall.ByHandleFileInformation
	if syscall.GetFileInformationByHandle(f.pfd.Sysfd, &file) == nil {
		f.seeded = seededFile{seededDevice, uint64(file.FileIndexHigh)<<32 | uint64(file.FileIndexLow)}
		// This call gives a newly created file the current virtual time.
		seededFileTime(seededDevice, f.seeded.inode, file.LastWriteTime.Nanoseconds())
	}
}

// seededStat replaces a file's modification time with its virtual time. fs may be nil.
func (fs *fileStat) seededStat() {
	if fs == nil || !seededInBubble() {
		return
	}
	changed := seededFileTime(seededDevice, uint64(fs.idxhi)<<32|uint64(fs.idxlo), fs.LastWriteTime.Nanoseconds())
	fs.LastWriteTime = syscall.NsecToFiletime(changed)
}

// seededListed is seededStat for an entry of a folder. Some file systems list these without their indexes.
func (fs *fileStat) seededListed(folder string) {
	if fs.idxhi|fs.idxlo != 0 || !seededInBubble() {
		fs.seededStat()
	} else if info, err := lstatNolog(joinPath(folder, fs.name)); err == nil {
		fs.LastWriteTime = info.(*fileStat).LastWriteTime
	}
}
