// Added to package runtime by windtunnel: what a program learns of its disk, which is the same in all runs.

package runtime

import (
	"internal/bytealg"
	"internal/goarch"
	shm "internal/goos"
	"unsafe"
)

// seededStat is Linux's struct stat as 64-bit words. Word 0 is st_dev, 1 is st_ino, and 11 and 12 are st_mtime.
type seededStat [18]uint64

func (s *seededStat) mode() uint64     { return s[3*goarch.IsAmd64+2*goarch.IsArm64] & (1<<32 - 1) }
func (s *seededStat) device() uint64   { return s[5*goarch.IsAmd64+4*goarch.IsArm64] } // st_rdev
func (s *seededStat) size() uint64     { return s[6] }
func (s *seededStat) modified() uint64 { return s[11]*1e9 + s[12] }

// isOnDisk reports whether the file is on the program's disk.
func (s *seededStat) isOnDisk() bool { return s[0] == seededDisk.memory.Device && !s.isOutput() }

// isOutput reports whether the file is one of the standard streams with which the process began.
func (s *seededStat) isOutput() bool {
	for _, stream := range &seededDisk.streams {
		if s[0] == stream[0] && s[1] == stream[1] {
			return true
		}
	}
	return false
}

func (s *seededStat) isFile() bool { return s.isOnDisk() && s.mode()&linux_S_IFMT == linux_S_IFREG }

func seededFstat(fd uintptr) (s seededStat, ok bool) {
	_, errno := seededSystemCall(sys_fstat, fd, uintptr(unsafe.Pointer(&s)), 0, 0)
	return s, errno == 0
}

func seededFstatat(folder, path uintptr, follows bool) (s seededStat, ok bool) {
	flags := uintptr(linux_AT_SYMLINK_NOFOLLOW)
	if follows {
		flags = 0
	}
	_, errno := seededSystemCall(sys_newfstatat, folder, path, uintptr(unsafe.Pointer(&s)), flags)
	return s, errno == 0
}

// seededDiskStatEither returns the status of a path relative to fd, or of fd itself if path is 0.
func seededDiskStatEither(fd, path uintptr, follows bool) (s seededStat) {
	if path == 0 {
		s, _ = seededFstat(fd)
	} else {
		s, _ = seededFstatat(fd, path, follows)
	}
	return s
}

func seededDiskIsFile(fd uintptr) bool {
	s, ok := seededFstat(fd)
	return ok && s.isFile()
}

// seededDiskName returns the inode of a path's folder and its last element. changed sets the folder's time to now.
func seededDiskName(from, path uintptr, changed bool) (folder uint64, name string) {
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
	s, _ := seededFstatat(from, uintptr(unsafe.Pointer(buffer)), true)
	if !s.isOnDisk() {
		return 0, text[start:end]
	}
	if changed {
		seededDiskTouch(from, uintptr(unsafe.Pointer(buffer)))
	}
	return s[1], text[start:end]
}

// seededDiskShow rewrites what a system call says about the disk, so that all runs agree, and returns its result.
func seededDiskShow(call *[7]uintptr, result uintptr) uintptr {
	switch call[0] { // call has the number of the system call, and then its arguments.
	case sys_getdents64:
		seededDiskSort(unsafe.Pointer(call[2]), result)
	case sys_getcwd:
		buffer := unsafe.Slice((*byte)(unsafe.Pointer(call[1])), result)
		n := copy(buffer, seededDiskStrip(seededString(buffer[:result-1])))
		buffer[n] = 0
		return uintptr(n + 1)
	case sys_readlinkat:
		buffer := unsafe.Slice((*byte)(unsafe.Pointer(call[3])), call[4])
		return uintptr(copy(buffer, seededDiskShowLink(call[1], call[2])))
	case sys_fstat:
		seededDiskTimes((*seededStat)(unsafe.Pointer(call[2])))
	case sys_newfstatat:
		s := (*seededStat)(unsafe.Pointer(call[3]))
		seededDiskTimes(s)
		if s.isOnDisk() && s.mode()&linux_S_IFMT == linux_S_IFLNK {
			s[6] = uint64(len(seededDiskShowLink(call[1], call[2])))
		}
	case sys_statx:
		seededDiskShowStatx(call)
	case sys_statfs, sys_fstatfs:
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

// seededDiskShowStatx does for statx what seededDiskShow does for fstatat.
func seededDiskShowStatx(call *[7]uintptr) {
	const size, accessed, modified = 5, 8, 14 // stx_btime and stx_ctime are between stx_atime and stx_mtime.
	path := call[2]
	if seededGoString(path) == "" {
		path = 0
	}
	s := seededDiskStatEither(call[1], path, false) // The path is already resolved.
	if !s.isOnDisk() {
		return
	}
	shown := (*[modified + 2]uint64)(unsafe.Pointer(call[5]))
	seededDiskTimes(&s)
	for at := accessed; at <= modified; at += 2 {
		shown[at], shown[at+1] = s[11], s[12]
	}
	if s.mode()&linux_S_IFMT == linux_S_IFLNK {
		shown[size] = uint64(len(seededDiskShowLink(call[1], call[2])))
	}
}

// seededDiskShowLink returns the target of a symbolic link as the program sees it.
func seededDiskShowLink(from, path uintptr) string {
	target, _ := seededReadLink(from, path)
	if len(seededDisk.program) > 0 && target == seededString(seededDisk.binary) {
		return seededString(seededDisk.program) // the simulated path of the executable, in place of its real path
	}
	return seededDiskStrip(target)
}

// seededDiskNameProcess finds the names of this process in /proc, and gives its binary a path on the disk.
func seededDiskNameProcess() {
	free := seededDisk.texts[:]
	keep := func(parts ...string) (kept []byte) {
		n := 0
		for _, part := range parts {
			n += copy(free[n:], part)
		}
		kept, free = free[:n], free[n:]
		return kept
	}
	read := func(link string) string {
		buffer := seededScratch().paths[0][:]
		target, _ := seededReadLink(linux_AT_FDCWD, seededCString(buffer, copy(buffer, link)))
		return target
	}
	seededDisk.pid = keep(read("/proc/self"))
	seededDisk.binary = keep(read("/proc/self/exe"))
	if !seededFirstModel() { // A replay of a failure from the first version of the simulation sees the real path.
		name := gostringnocopy(argv_index(argv, 0))
		seededDisk.program = keep(shm.ProgramFolder, "/", name[bytealg.LastIndexByteString(name, '/')+1:])
	}
}

// seededDiskBinary returns the path on the machine of a program that this one starts, which may be itself.
//
//go:linkname seededDiskBinary
func seededDiskBinary(name string) string {
	if name != "" && name == seededString(seededDisk.program) {
		return seededString(seededDisk.binary)
	}
	return name
}

// seededDiskSort puts the names that getdents64 returned in order. If a folder needs several calls, the file system
// still decides which names each call returns.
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
		*(*byte)(add(first, nameAt)) = 0 // An empty name marks the entry as copied.
		done += size
	}
}
