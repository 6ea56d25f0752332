// Added to package runtime by windtunnel: the records of what a program does to its disk.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededDiskRecord is one change of the disk.
type seededDiskRecord shm.Record

// add appends a record with its names and data, which is in so many parts.
func (r *seededDiskRecord) add(name, second string, parts *seededDiskPart, count int) {
	m := seededDisk.memory
	if r.Number == 0 {
		r.Number = m.Operations
	}
	r.Time = uint64(getg().m.curg.bubble.now)
	r.Name, r.Second = uint64(len(name)), uint64(len(second))
	if m.Describe != 0 {
		r.Place = m.Place.TextLen
	}
	for i := range count {
		r.Data += uint64(parts.at(i).size)
	}
	r.Size = (uint64(unsafe.Sizeof(*r)) + r.Name + r.Second + r.Place + r.Data + 7) &^ 7
	if m.Used+r.Size > shm.MaxRecordBytes {
		seededDiskAwait()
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
	m.Used += r.Size // at last: the process may be killed at any time
}

// seededDiskPart is a part of what a program writes, as in struct iovec.
type seededDiskPart struct{ address, size uintptr }

func (p *seededDiskPart) at(i int) *seededDiskPart {
	return (*seededDiskPart)(add(unsafe.Pointer(p), uintptr(i)*unsafe.Sizeof(*p)))
}

// seededDiskAwait waits until the host has read all records.
func seededDiskAwait() {
	const interrupted, again = 4, 11
	m := seededDisk.memory
	var signal [1]byte
	seededSystemCall(diskWrite, uintptr(m.Request), uintptr(unsafe.Pointer(&signal)), 1, 0)
	for {
		n, errno := seededSystemCall(diskRead, uintptr(m.Answer), uintptr(unsafe.Pointer(&signal)), 1, 0)
		switch {
		case errno == interrupted:
		case errno == again:
			usleep(20)
		case errno != 0 || n == 0:
			exit(1) // the host has ended
		default:
			return
		}
	}
}

// seededDiskEnd records what a system call has done, and returns its result as the program sees it.
func seededDiskEnd(call *[7]uintptr, result uintptr) uintptr {
	const zeroes = 2 | 0x10 // flags of fallocate: a hole, or zeroes
	r := seededDiskRecord{}
	switch trap := call[0]; trap {
	case diskWrite, diskWritev, diskPwrite, diskPwritev, diskPwritev2:
		r.write(call, result)
	case diskSendfile, diskSplice, diskCopyRange:
		r.copied(call, result)
	case diskFtruncate, diskFallocate:
		s, _ := seededDiskStat(call[1])
		r.resized(s)
		seededDiskTouch(call[1], 0)
		if trap == diskFallocate && call[2]&zeroes != 0 {
			r = seededDiskRecord{File: s[1], Offset: uint64(call[3])}
			r.changed(call[1], call[4])
		}
	case diskTruncate:
		s, _ := seededDiskStatAt(seededHere, call[1], true)
		r.resized(s)
		seededDiskTouch(seededHere, call[1])
	case diskOpenat:
		r.opened(call, result)
	case diskMkdirat, diskMknodat:
		r.made(call[1], call[2], nil, 0)
	case diskSymlinkat:
		target := seededDiskPart{call[1], uintptr(findnull((*byte)(unsafe.Pointer(call[1]))))}
		r.made(call[2], call[3], &target, 1)
	case diskLinkat:
		s, _ := seededDiskStatAt(call[3], call[4], false)
		name := ""
		r.Kind, r.File = shm.Linked, s[1]
		r.Folder, name = seededDiskName(call[3], call[4], true)
		r.add(name, "", nil, 0)
	case diskRenameat, diskRenameat2:
		var name, second string
		r.Kind = shm.Renamed
		r.Folder, name = seededDiskName(call[1], call[2], true)
		r.Target, second = seededDiskName(call[3], call[4], true)
		if trap == diskRenameat2 {
			r.Mode = uint64(call[5])
		}
		r.add(name, second, nil, 0)
	case diskUnlinkat:
		name := ""
		r.Kind = shm.Removed
		r.Folder, name = seededDiskName(call[1], call[2], true)
		r.add(name, "", nil, 0)
	case diskFchmod, diskFchmodat, diskFchmodat2, diskUtimensat:
		r.set(call)
	case diskMmap:
		seededDiskMap(call, result)
	case diskMremap:
		seededDiskRemap(call, result)
	case diskSetxattr, diskSetxattr + 1, diskSetxattr + 2, diskRemovexattr, diskRemovexattr + 1, diskRemovexattr + 2:
		r.attribute(call)
	default:
		return seededDiskShow(call, result)
	}
	return result
}

// seededDiskIsPositioned reports whether a write names its offset.
func seededDiskIsPositioned(call *[7]uintptr) bool {
	return (call[0] == diskPwrite || call[0] == diskPwritev || call[0] == diskPwritev2) && int64(call[4]) != -1
}

// seededDiskAppends reports whether a write goes to the end of the file.
func seededDiskAppends(call *[7]uintptr, fd uintptr) bool {
	const writeAppends = 0x10
	return seededFlagsOf(fd)&openAppend != 0 || call[0] == diskPwritev2 && call[6]&writeAppends != 0
}

// write records a write.
func (r *seededDiskRecord) write(call *[7]uintptr, n uintptr) {
	fd := call[1]
	s, ok := seededDiskStat(fd)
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
	case n > seededDiskCopied:
		r.changed(fd, n)
	case call[0] == diskWrite || call[0] == diskPwrite:
		r.add("", "", &seededDiskPart{call[2], n}, 1)
	default:
		r.addVectors((*seededDiskPart)(unsafe.Pointer(call[2])), n)
	}
	sync.syncedWrite(call, fd)
}

// syncedWrite records that what a call has written is synced, if its flags or those of the descriptor ask for that.
// Other parts of the file are not.
func (r *seededDiskRecord) syncedWrite(call *[7]uintptr, fd uintptr) {
	const writeSyncsData, writeSyncsAll = 2, 4
	flags, own := seededFlagsOf(fd), uintptr(0)
	if call[0] == diskPwritev2 {
		own = call[6]
	}
	switch {
	case flags&openSyncAll != 0 || own&writeSyncsAll != 0:
		r.Mode = shm.SyncAll
	case flags&openSyncData != 0 || own&writeSyncsData != 0:
		r.Mode = shm.SyncData
	default:
		return
	}
	r.Kind = shm.Synced
	r.add("", "", nil, 0)
}

// addVectors records the first n bytes of several parts, each by itself: the last one may have been written in part.
func (r *seededDiskRecord) addVectors(parts *seededDiskPart, n uintptr) {
	for i := 0; n > 0; i++ {
		part := *parts.at(i)
		part.size = min(part.size, n)
		next := *r
		next.add("", "", &part, 1)
		r.Offset += uint64(part.size)
		n -= part.size
	}
}

// changed has the host read n bytes from the file that a descriptor has open.
func (r *seededDiskRecord) changed(fd, n uintptr) {
	r.Kind, r.Length, r.Open = shm.Changed, uint64(n), uint64(fd)
	r.add("", "", nil, 0)
	seededDiskAwait()
}

// copied records what the system has copied from another file.
func (r *seededDiskRecord) copied(call *[7]uintptr, n uintptr) {
	fd, offset := call[3], call[4]
	if call[0] == diskSendfile {
		fd, offset = call[1], 0
	}
	s, ok := seededDiskStat(fd)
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

func (r *seededDiskRecord) resized(s seededDiskStatus) {
	if s.isFile() {
		r.Kind, r.File, r.Length = shm.Resized, s[1], s.size()
		r.add("", "", nil, 0)
	}
}

// opened records a file that may be new.
func (r *seededDiskRecord) opened(call *[7]uintptr, fd uintptr) {
	s, ok := seededDiskStat(fd)
	if !ok || !s.isFile() || call[3]&(openCreate|openTruncate|openUnnamed) == 0 {
		return
	}
	isNew := call[3]&openCreate != 0 && seededDisk.creates
	if isNew || call[3]&(openTruncate|openUnnamed) != 0 {
		seededDiskTouch(fd, 0)
	}
	name := ""
	r.Kind, r.File, r.Mode = shm.Opened, s[1], s.mode()
	if call[3]&openUnnamed == 0 {
		r.Folder, name = seededDiskName(call[1], call[2], isNew)
	}
	r.add(name, "", nil, 0)
	if call[3]&openTruncate != 0 {
		*r = seededDiskRecord{}
		r.resized(s)
	}
}

// made records a new folder, symbolic link or socket.
func (r *seededDiskRecord) made(folder, path uintptr, target *seededDiskPart, parts int) {
	s, _ := seededDiskStatAt(folder, path, false)
	if !s.isOurs() {
		return
	}
	seededDiskTouch(folder, path)
	name := ""
	r.Kind, r.File, r.Mode = shm.Opened, s[1], s.mode()
	r.Folder, name = seededDiskName(folder, path, true)
	r.add(name, "", target, parts)
}

// set records the permissions and the time of a file.
func (r *seededDiskRecord) set(call *[7]uintptr) {
	const now = 1<<30 - 1 // UTIME_NOW
	path := call[2]
	if call[0] == diskFchmod || seededText(path) == "" {
		path = 0
	}
	s := seededDiskStatEither(call[1], path, call[0] == diskFchmod || seededDiskLast(call, 2) == seededFollow)
	if !s.isOurs() {
		return
	}
	r.Kind, r.File, r.Mode, r.Offset = shm.Set, s[1], s.mode(), s.modified()
	if call[0] == diskUtimensat && (call[3] == 0 || (*[4]int64)(unsafe.Pointer(call[3]))[3] == now) {
		seededDiskTouch(call[1], path)
		r.Offset = uint64(getg().m.curg.bubble.now)
	}
	r.add("", "", nil, 0)
}

// attribute records that an extended attribute was set or removed.
func (r *seededDiskRecord) attribute(call *[7]uintptr) {
	from, path := seededHere, call[1]
	if seededDiskPaths(call[0]) == 0 {
		from, path = call[1], 0
	}
	s := seededDiskStatEither(from, path, seededDiskLast(call, 1) == seededFollow)
	if !s.isOurs() {
		return
	}
	r.Kind, r.File = shm.AttributeRemoved, s[1]
	var value seededDiskPart
	if call[0] < diskRemovexattr {
		r.Kind, value = shm.AttributeSet, seededDiskPart{call[3], call[4]}
	}
	r.add(seededText(call[2]), "", &value, 1)
}
