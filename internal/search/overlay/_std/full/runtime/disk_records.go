// Added to package runtime by windtunnel: the records of what a program does to its disk.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededDiskRecord is one change of the disk.
type seededDiskRecord shm.Record

// add appends a record to the memory shared with the host, with up to two file names, and data in count parts.
func (r *seededDiskRecord) add(name, second string, parts *seededIovec, count int) {
	m := seededDisk.memory
	if r.Number == 0 {
		r.Number = m.Operations
	}
	r.Time = uint64(seededMachineTime())
	r.Name, r.Second = uint64(len(name)), uint64(len(second))
	if m.Describe != 0 { // the host wants the call stack (Place) of each change
		r.Place = m.Place.TextLen
	}
	for i := range count {
		r.Data += uint64(parts.at(i).size)
	}
	r.Size = (uint64(unsafe.Sizeof(*r)) + r.Name + r.Second + r.Place + r.Data + 7) &^ 7
	if m.Used+r.Size > shm.MaxRecordBytes {
		seededDiskAwaitHost()
	}
	at := unsafe.Pointer(&m.Records[m.Used])
	*(*seededDiskRecord)(at) = *r
	at = add(at, unsafe.Sizeof(*r))
	copyPart := func(from unsafe.Pointer, n uint64) {
		memmove(at, from, uintptr(n))
		at = add(at, uintptr(n))
	}
	copyPart(unsafe.Pointer(unsafe.StringData(name)), r.Name)
	copyPart(unsafe.Pointer(unsafe.StringData(second)), r.Second)
	copyPart(unsafe.Pointer(&m.Place.Text), r.Place)
	for i := range count {
		part := parts.at(i)
		copyPart(unsafe.Pointer(part.address), uint64(part.size))
	}
	m.Used += r.Size // last, because the process may be killed at any time
}

// seededIovec is struct iovec.
type seededIovec struct{ address, size uintptr }

func (p *seededIovec) at(i int) *seededIovec {
	return (*seededIovec)(add(unsafe.Pointer(p), uintptr(i)*unsafe.Sizeof(*p)))
}

// seededDiskAwaitHost waits until the host has read all records.
func seededDiskAwaitHost() {
	m := seededDisk.memory
	var signal [1]byte
	seededDisk.awaitsHost = true
	seededSystemCall(sys_write, uintptr(m.Request), uintptr(unsafe.Pointer(&signal)), 1, 0)
	for {
		n, errno := seededSystemCall(sys_read, uintptr(m.Answer), uintptr(unsafe.Pointer(&signal)), 1, 0)
		switch {
		case errno == linux_EINTR:
		case errno == linux_EAGAIN:
			usleep(20)
		case errno != 0 || n == 0:
			exit(1) // The host has ended.
		default:
			seededDisk.awaitsHost = false
			return
		}
	}
}

// seededDiskEnd records what a system call (its number and arguments) has done, and returns the result for the program.
func seededDiskEnd(call *[7]uintptr, result uintptr) uintptr {
	const zeroes = linux_FALLOC_FL_PUNCH_HOLE | linux_FALLOC_FL_ZERO_RANGE
	r := seededDiskRecord{}
	switch trap := call[0]; trap {
	case sys_write, sys_writev, sys_pwrite64, sys_pwritev, sys_pwritev2:
		r.write(call, result)
	case sys_sendfile, sys_splice, sys_copy_file_range:
		r.copied(call, result)
	case sys_ftruncate, sys_fallocate:
		s, _ := seededFstat(call[1])
		r.resized(s)
		seededDiskTouch(call[1], 0) // sets the times of the file to the virtual time
		if trap == sys_fallocate && call[2]&zeroes != 0 {
			r = seededDiskRecord{File: s[1], Offset: uint64(call[3])} // s[1] is the inode number
			r.changed(call[1], call[4])
		}
	case sys_truncate:
		s, _ := seededFstatat(linux_AT_FDCWD, call[1], true)
		r.resized(s)
		seededDiskTouch(linux_AT_FDCWD, call[1])
	case sys_openat:
		r.opened(call, result)
	case sys_mkdirat, sys_mknodat:
		r.made(call[1], call[2], nil, 0)
	case sys_symlinkat:
		target := seededIovec{call[1], uintptr(findnull((*byte)(unsafe.Pointer(call[1]))))}
		r.made(call[2], call[3], &target, 1)
	case sys_linkat:
		s, _ := seededFstatat(call[3], call[4], false)
		name := ""
		r.Kind, r.File = shm.Linked, s[1]
		r.Folder, name = seededDiskName(call[3], call[4], true)
		r.add(name, "", nil, 0)
	case sys_renameat, sys_renameat2:
		var name, second string
		r.Kind = shm.Renamed
		r.Folder, name = seededDiskName(call[1], call[2], true)
		r.Target, second = seededDiskName(call[3], call[4], true)
		if trap == sys_renameat2 {
			r.Mode = uint64(call[5])
		}
		r.add(name, second, nil, 0)
	case sys_unlinkat:
		name := ""
		r.Kind = shm.Removed
		r.Folder, name = seededDiskName(call[1], call[2], true)
		r.add(name, "", nil, 0)
	case sys_fchmod, sys_fchmodat, sys_fchmodat2, sys_utimensat:
		r.set(call)
	case sys_inotify_add_watch:
		seededDisk.memory.Watched = 1
	case sys_mmap:
		seededDiskMmap(call, result)
	case sys_mremap:
		seededDiskMremap(call, result)
	case sys_setxattr, sys_lsetxattr, sys_fsetxattr, sys_removexattr, sys_lremovexattr, sys_fremovexattr:
		r.attribute(call)
	default:
		return seededDiskShow(call, result) // rewrites what the call reports, so that all runs agree
	}
	return result
}

// seededDiskIsPositioned reports whether a write names its offset.
func seededDiskIsPositioned(call *[7]uintptr) bool {
	return (call[0] == sys_pwrite64 || call[0] == sys_pwritev || call[0] == sys_pwritev2) && int64(call[4]) != -1
}

// seededDiskAppends reports whether a write goes to the end of the file.
func seededDiskAppends(call *[7]uintptr, fd uintptr) bool {
	return seededFlagsOf(fd)&linux_O_APPEND != 0 || call[0] == sys_pwritev2 && call[6]&linux_RWF_APPEND != 0
}

// write records a write.
func (r *seededDiskRecord) write(call *[7]uintptr, n uintptr) {
	fd := call[1]
	s, ok := seededFstat(fd)
	if !ok || !s.isFile() || n == 0 {
		return
	}
	switch {
	case !seededDiskIsPositioned(call):
		r.Offset = uint64(seededPositionOf(fd) - n)
	case seededDiskAppends(call, fd):
		r.Offset = s.size() - uint64(n)
	default:
		r.Offset = uint64(call[4])
	}
	r.Kind, r.File = shm.Written, s[1]
	sync := seededDiskRecord{File: r.File, Offset: r.Offset, Length: uint64(n)}
	seededDiskTouch(fd, 0)
	switch {
	case n > seededDiskMaxInline:
		r.changed(fd, n)
	case call[0] == sys_write || call[0] == sys_pwrite64:
		r.add("", "", &seededIovec{call[2], n}, 1)
	default:
		r.addVectors((*seededIovec)(unsafe.Pointer(call[2])), n)
	}
	sync.syncedWrite(call, fd)
}

// syncedWrite records that the range that a call has written is synced, if the flags of the call or of the descriptor
// ask for that. The other parts of the file stay unsynced.
func (r *seededDiskRecord) syncedWrite(call *[7]uintptr, fd uintptr) {
	flags, own := seededFlagsOf(fd), uintptr(0)
	if call[0] == sys_pwritev2 {
		own = call[6]
	}
	switch {
	case flags&linux__O_SYNC != 0 || own&linux_RWF_SYNC != 0:
		r.Mode = shm.SyncAll
	case flags&linux_O_DSYNC != 0 || own&linux_RWF_DSYNC != 0:
		r.Mode = shm.SyncData
	default:
		return
	}
	r.Kind = shm.Synced
	r.add("", "", nil, 0)
}

// addVectors records the first n bytes of an iovec array, one record a part: the last part may be incomplete.
func (r *seededDiskRecord) addVectors(parts *seededIovec, n uintptr) {
	for i := 0; n > 0; i++ {
		part := *parts.at(i)
		part.size = min(part.size, n)
		next := *r
		next.add("", "", &part, 1)
		r.Offset += uint64(part.size)
		n -= part.size
	}
}

// changed records a change of n bytes without their data: the host reads them from the file that fd has open.
func (r *seededDiskRecord) changed(fd, n uintptr) {
	r.Kind, r.Length, r.Open = shm.Changed, uint64(n), uint64(fd)
	r.add("", "", nil, 0)
	seededDiskAwaitHost()
}

// copied records what the kernel has copied from another file.
func (r *seededDiskRecord) copied(call *[7]uintptr, n uintptr) {
	fd, offset := call[3], call[4]
	if call[0] == sys_sendfile {
		fd, offset = call[1], 0
	}
	s, ok := seededFstat(fd)
	if !ok || !s.isFile() || n == 0 {
		return
	}
	end := seededPositionOf(fd)
	if offset != 0 {
		end = *(*uintptr)(unsafe.Pointer(offset))
	}
	r.File, r.Offset = s[1], uint64(end-n)
	seededDiskTouch(fd, 0)
	r.changed(fd, n)
	sync := seededDiskRecord{File: r.File, Offset: r.Offset, Length: r.Length}
	sync.syncedWrite(call, fd)
}

func (r *seededDiskRecord) resized(s seededStat) { // records the new size of a file
	if s.isFile() {
		r.Kind, r.File, r.Length = shm.Resized, s[1], s.size()
		r.add("", "", nil, 0)
	}
}

// opened records a file that may be new.
func (r *seededDiskRecord) opened(call *[7]uintptr, fd uintptr) {
	s, ok := seededFstat(fd)
	if !ok || !s.isFile() || call[3]&(linux_O_CREAT|linux_O_TRUNC|linux__O_TMPFILE) == 0 {
		return
	}
	isNew := call[3]&linux_O_CREAT != 0 && seededScratch().creates
	if isNew || call[3]&(linux_O_TRUNC|linux__O_TMPFILE) != 0 {
		seededDiskTouch(fd, 0)
	}
	name := ""
	r.Kind, r.File, r.Mode = shm.Opened, s[1], s.mode()
	if call[3]&linux__O_TMPFILE == 0 {
		r.Folder, name = seededDiskName(call[1], call[2], isNew)
	}
	r.add(name, "", nil, 0)
	if call[3]&linux_O_TRUNC != 0 {
		*r = seededDiskRecord{}
		r.resized(s)
	}
}

// made records a new folder, symbolic link or socket.
func (r *seededDiskRecord) made(folder, path uintptr, target *seededIovec, parts int) {
	s, _ := seededFstatat(folder, path, false)
	if !s.isOnDisk() {
		return
	}
	seededDiskTouch(folder, path)
	name := ""
	r.Kind, r.File, r.Mode = shm.Opened, s[1], s.mode()
	r.Folder, name = seededDiskName(folder, path, true)
	r.add(name, "", target, parts)
}

// set records the permissions and the time of a file. seededDiskLast says whether the call follows a final symlink.
func (r *seededDiskRecord) set(call *[7]uintptr) {
	path := call[2]
	if call[0] == sys_fchmod || seededGoString(path) == "" {
		path = 0
	}
	s := seededDiskStatEither(call[1], path, call[0] == sys_fchmod || seededDiskLast(call, 2) == seededFollow)
	if !s.isOnDisk() {
		return
	}
	seededDiskTimes(&s) // puts the virtual times into s
	r.Kind, r.File, r.Mode, r.Offset = shm.Set, s[1], s.mode(), s.modified()
	if call[0] == sys_utimensat && (call[3] == 0 || (*[4]int64)(unsafe.Pointer(call[3]))[3] == linux_UTIME_NOW) {
		seededDiskTouch(call[1], path)
		r.Offset = uint64(seededMachineTime())
	}
	r.add("", "", nil, 0)
}

// attribute records that an extended attribute was set or removed.
func (r *seededDiskRecord) attribute(call *[7]uintptr) {
	from, path := linux_AT_FDCWD, call[1]
	if seededDiskPaths(call[0]) == 0 { // no argument of the call is a path
		from, path = call[1], 0
	}
	s := seededDiskStatEither(from, path, seededDiskLast(call, 1) == seededFollow)
	if !s.isOnDisk() {
		return
	}
	r.Kind, r.File = shm.AttributeRemoved, s[1]
	var value seededIovec
	if call[0] < sys_removexattr {
		r.Kind, value = shm.AttributeSet, seededIovec{call[3], call[4]}
	}
	r.add(seededGoString(call[2]), "", &value, 1)
}
