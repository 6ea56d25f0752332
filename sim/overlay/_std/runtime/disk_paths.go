// Added to package runtime by windtunnel: the paths of a program that has a disk of its own. The disk is a folder of
// the machine that the program takes for its root.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// seededDiskLead makes the paths of a system call lead to where the disk has them.
func seededDiskLead(call *[7]uintptr) (errno uintptr) {
	const nameTooLong = 36
	paths, buffer := seededDiskPaths(call[0]), 0
	if paths == 0 {
		return 0
	}
	changes := seededDiskChanges(call)
	for i := range call {
		if paths&(1<<i) == 0 || call[i] == 0 {
			continue
		}
		from := seededHere
		if i > 1 || call[0] == diskSymlinkat { // where a link leads is kept as it is, unless it is absolute
			from = call[i-1]
		}
		path, ok := seededDiskPath(from, call[i], &seededDisk.paths[buffer], changes)
		if !ok {
			return nameTooLong
		}
		call[i] = path
		buffer++
	}
	return 0
}

// seededDiskPath returns where the disk has a path, written to a buffer if it is another one. Absolute paths begin at
// the disk's folder, and none leads out of it. What the disk lacks can be read from the machine's folders for programs
// and settings. ok is false for a path that is too long.
func seededDiskPath(from, path uintptr, buffer *[4096]byte, changes bool) (found uintptr, ok bool) {
	m := seededDisk.memory
	text, root := gostringnocopy((*byte)(unsafe.Pointer(path))), unsafe.String(&m.Root[0], m.RootLen)
	if text == "" || seededIsBelow(text, root) || seededIsBelow(text, "/dev", "/proc", "/sys") {
		return path, true
	}
	n := copy(buffer[:], root)
	if text[0] != '/' {
		if from != seededHere || !seededClimbs(text) {
			return path, true
		}
		length, errno := seededSystemCall(diskGetcwd, uintptr(unsafe.Pointer(buffer)), uintptr(len(buffer)), 0, 0)
		if errno != 0 || !seededIsBelow(unsafe.String(&buffer[0], int(length)-1), root) {
			return path, true
		}
		n = int(length) - 1
	}
	for at := 0; at < len(text); {
		end := at
		for end < len(text) && text[end] != '/' {
			end++
		}
		switch part := text[at:end]; part {
		case "", ".":
		case "..":
			for n > len(root) {
				n--
				if buffer[n] == '/' {
					break
				}
			}
		default:
			if n+len(part)+3 > len(buffer) {
				return 0, false
			}
			buffer[n] = '/'
			n += 1 + copy(buffer[n+1:], part)
		}
		at = end + 1
	}
	if text[len(text)-1] == '/' {
		buffer[n] = '/'
		n++
	}
	buffer[n] = 0
	found = uintptr(unsafe.Pointer(buffer))
	if !changes && seededIsBelow(text, "/etc", "/usr", "/bin", "/sbin", "/lib", "/lib64") {
		if _, errno := seededSystemCall(diskFaccessat, seededHere, found, 0, 0); errno != 0 {
			return path, true
		}
	}
	return found, true
}

// seededIsBelow reports whether a path is one of some folders, or below one.
func seededIsBelow(path string, folders ...string) bool {
	for _, folder := range folders {
		if stringslite.HasPrefix(path, folder) && (len(path) == len(folder) || path[len(folder)] == '/') {
			return true
		}
	}
	return false
}

// seededClimbs reports whether a path has a part "..".
func seededClimbs(path string) bool {
	for i := 0; i+1 < len(path); i++ {
		if path[i] == '.' && path[i+1] == '.' && (i == 0 || path[i-1] == '/') &&
			(i+2 == len(path) || path[i+2] == '/') {
			return true
		}
	}
	return false
}
