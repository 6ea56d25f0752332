// Added to package runtime by windtunnel: the times of files on the disk, which are virtual.
//
// A file gets its time by a system call after each change. A program that uses inotify would get an event for that
// call. So from its first watch on, the times are only remembered here, and the host sets them before the next start.

package runtime

import "unsafe"

// seededDiskTime is the virtual time of a file. It is valid only while the file's real time is unchanged.
type seededDiskTime struct{ inode, real, virtual uint64 }

// seededDiskDeferred has the times that are remembered instead of set on their files. When it is full, further times
// are set by a system call.
var seededDiskDeferred struct {
	times [1 << 14]seededDiskTime
	used  int
}

func seededDiskDeferredTime(inode uint64) *seededDiskTime {
	for i := seededDiskDeferred.used - 1; i >= 0; i-- {
		if t := &seededDiskDeferred.times[i]; t.inode == inode {
			return t
		}
	}
	return nil
}

// seededDiskTouch sets a file's times to the virtual time. from and path name the file as in utimensat(2).
func seededDiskTouch(from, path uintptr) {
	now := seededMachineTime() // Watched, below, is 1 once the program uses inotify.
	if seededDisk.memory.Watched != 0 && seededDiskDefer(seededDiskStatEither(from, path, false), uint64(now)) {
		return
	}
	times := [4]int64{now / 1e9, now % 1e9, now / 1e9, now % 1e9}
	flags := uintptr(0)
	if path != 0 {
		flags = linux_AT_SYMLINK_NOFOLLOW // The path is already resolved.
	}
	seededSystemCall(sys_utimensat, from, path, uintptr(unsafe.Pointer(&times)), flags)
}

// seededDiskDefer remembers the time of a file, and reports whether there was room. s[1] is st_ino.
func seededDiskDefer(s seededStat, now uint64) bool {
	all, t := &seededDiskDeferred, seededDiskDeferredTime(s[1])
	if t == nil {
		if all.used == len(all.times) {
			return false
		}
		t = &all.times[all.used]
		all.used++
	}
	*t = seededDiskTime{s[1], s.modified(), now}
	return true
}

// seededDiskTimes puts a file's virtual time into st_mtime (words 11, 12), st_atime (9, 10) and st_ctime (13, 14).
func seededDiskTimes(s *seededStat) {
	if !s.isOnDisk() {
		return
	}
	if t := seededDiskDeferredTime(s[1]); t != nil && t.real == s.modified() {
		s[11], s[12] = t.virtual/1e9, t.virtual%1e9
	}
	s[9], s[10] = s[11], s[12]
	s[13], s[14] = s[11], s[12]
}
