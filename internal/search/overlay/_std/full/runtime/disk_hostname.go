// Added to package runtime by windtunnel: the file /etc/hostname of a node, which has the name of the node.

package runtime

import "unsafe"

const seededHostnameFile = "/etc/hostname"

// seededHostnamePath is the NUL-terminated path of a file in memory with the name. It is empty until the first open.
var seededHostnamePath [32]byte

// seededDiskOpensHostname reports whether a system call opens /etc/hostname for reading while the node's disk has no
// such file. In that case it redirects the call to a file in memory. call has the call's number and its arguments.
func seededDiskOpensHostname(call *[7]uintptr) bool {
	if call[0] != sys_openat || call[3]&(linux_O_ACCMODE|linux_O_CREAT) != 0 || seededHostname() == "" ||
		seededGoString(call[2]) != seededHostnameFile {
		return false
	}
	onDisk := seededScratch().paths[0][:]
	n := copy(onDisk, seededDiskRoot())
	n += copy(onDisk[n:], seededHostnameFile)
	if _, exists := seededFstatat(linux_AT_FDCWD, seededCString(onDisk, n), false); exists {
		return false
	}
	path := uintptr(unsafe.Pointer(&seededHostnamePath))
	if seededHostnamePath[0] == 0 {
		const closeOnExec = 1
		fd, errno := seededSystemCall(sys_memfd_create, path, closeOnExec, 0, 0)
		if errno != 0 {
			return false
		}
		for _, text := range [...]string{seededHostname(), "\n"} {
			seededSystemCall(sys_write, fd, uintptr(unsafe.Pointer(unsafe.StringData(text))), uintptr(len(text)), 0)
		}
		var digits [20]byte
		n = copy(seededHostnamePath[:], "/proc/self/fd/")
		copy(seededHostnamePath[n:], itoa(digits[:], uint64(fd)))
	}
	call[2], call[3] = path, call[3]&^linux_O_NOFOLLOW
	return true
}
