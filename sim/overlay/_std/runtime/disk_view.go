// Added to package runtime by windtunnel: what a program learns of its disk, which is the same in all runs.

package runtime

import (
	"internal/goarch"
	"internal/stringslite"
	"unsafe"
)

// seededDiskStatus is struct stat.
type seededDiskStatus [18]uint64

func (s *seededDiskStatus) mode() uint64     { return s[3*goarch.IsAmd64+2*goarch.IsArm64] & (1<<32 - 1) }
func (s *seededDiskStatus) size() uint64     { return s[6] }
func (s *seededDiskStatus) modified() uint64 { return s[11]*1e9 + s[12] }

// isOurs reports whether the disk has the file.
func (s *seededDiskStatus) isOurs() bool {
	prints := &seededDisk.prints
	return s[0] == seededDisk.memory.Device && s[1] != prints[0] && s[1] != prints[1] && s[1] != prints[2]
}

func (s *seededDiskStatus) isFile() bool { return s.isOurs() && s.mode()&0xf000 == 0x8000 }

func seededDiskStat(fd uintptr) (s seededDiskStatus, ok bool) {
	_, errno := seededSystemCall(diskFstat, fd, uintptr(unsafe.Pointer(&s)), 0, 0)
	return s, errno == 0
}

func seededDiskStatAt(folder, path uintptr, follows bool) (s seededDiskStatus, ok bool) {
	flags := uintptr(0x100)
	if follows {
		flags = 0
	}
	_, errno := seededSystemCall(diskFstatat, folder, path, uintptr(unsafe.Pointer(&s)), flags)
	return s, errno == 0
}

func seededDiskIsFile(fd uintptr) bool {
	s, ok := seededDiskStat(fd)
	return ok && s.isFile()
}

// seededDiskName returns the folder of a path and the last name, after the folder was changed.
func seededDiskName(from, path uintptr) (folder uint64, name string) {
	text := gostringnocopy((*byte)(unsafe.Pointer(path)))
	end := len(text)
	for end > 1 && text[end-1] == '/' {
		end--
	}
	start := end
	for start > 0 && text[start-1] != '/' {
		start--
	}
	buffer := &seededDisk.folder
	buffer[copy(buffer[:len(buffer)-1], text[:start])] = 0
	if start == 0 {
		buffer[0], buffer[1] = '.', 0
	}
	s, _ := seededDiskStatAt(from, uintptr(unsafe.Pointer(buffer)), true)
	if !s.isOurs() {
		return 0, text[start:end]
	}
	seededDiskTouch(from, uintptr(unsafe.Pointer(buffer)))
	return s[1], text[start:end]
}

// seededDiskTouch gives a file the program's time. It is that of a descriptor, or that of a path if there is one.
func seededDiskTouch(from, path uintptr) {
	now := getg().m.curg.bubble.now
	times := [4]int64{now / 1e9, now % 1e9, now / 1e9, now % 1e9}
	seededSystemCall(diskUtimensat, from, path, uintptr(unsafe.Pointer(&times)), 0)
}

// seededDiskShow changes what a system call says about the disk to what it says in each run, and returns its result.
func seededDiskShow(call *[7]uintptr, result uintptr) uintptr {
	switch call[0] {
	case diskGetdents:
		seededDiskSort(unsafe.Pointer(call[2]), result)
	case diskGetcwd:
		return seededDiskStrip(call[1], result)
	case diskReadlink:
		return seededDiskStrip(call[3], result)
	case diskFstat:
		seededDiskTimes((*seededDiskStatus)(unsafe.Pointer(call[2])))
	case diskFstatat:
		seededDiskTimes((*seededDiskStatus)(unsafe.Pointer(call[3])))
	case diskStatfs, diskFstatfs:
		const size, blocks, free, available, files, freeFiles = 1, 2, 3, 4, 5, 6
		s := (*[15]uint64)(unsafe.Pointer(call[2]))
		s[blocks] = 100 << 30 / s[size]
		s[free], s[available] = s[blocks]/2, s[blocks]/2
		s[files], s[freeFiles] = 1<<20, 1<<19
		if seededDisk.memory.Full != 0 {
			s[free], s[available] = 0, 0
		}
	}
	return result
}

// seededDiskTimes hides when the file system has changed or read a file.
func seededDiskTimes(s *seededDiskStatus) {
	if s.isOurs() {
		s[9], s[10] = s[11], s[12]
		s[13], s[14] = s[11], s[12]
	}
}

// seededDiskStrip removes the disk's folder from the beginning of a path of n bytes, and returns how many are left.
func seededDiskStrip(address, n uintptr) uintptr {
	m := seededDisk.memory
	root := uintptr(m.RootLen)
	text := unsafe.String((*byte)(unsafe.Pointer(address)), int(n))
	if !stringslite.HasPrefix(text, unsafe.String(&m.Root[0], int(root))) {
		return n
	}
	left, start := n-root, uintptr(0)
	if left == 0 || text[root] == 0 { // the folder itself, perhaps with the zero that getcwd adds
		start = 1
	}
	memmove(unsafe.Pointer(address+start), unsafe.Pointer(address+root), left)
	*(*byte)(unsafe.Pointer(address)) = '/'
	return start + left
}

// seededDiskSort puts the names that getdents64 returned in order. A folder whose names need several calls has them in
// parts that depend on the file system.
func seededDiskSort(entries unsafe.Pointer, n uintptr) {
	const sizeAt, nameAt = 16, 19
	if n > uintptr(len(seededDisk.names)) {
		return
	}
	unsorted := unsafe.Pointer(&seededDisk.names)
	memmove(unsorted, entries, n)
	for done := uintptr(0); done < n; {
		var first unsafe.Pointer
		for at := uintptr(0); at < n; {
			entry := add(unsorted, at)
			at += uintptr(*(*uint16)(add(entry, sizeAt)))
			name := (*byte)(add(entry, nameAt))
			if *name != 0 && (first == nil || gostringnocopy(name) < gostringnocopy((*byte)(add(first, nameAt)))) {
				first = entry
			}
		}
		size := uintptr(*(*uint16)(add(first, sizeAt)))
		memmove(add(entries, done), first, size)
		*(*byte)(add(first, nameAt)) = 0 // taken
		done += size
	}
}
