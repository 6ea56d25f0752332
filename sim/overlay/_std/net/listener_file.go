// Added to package net by windtunnel: the files of listeners in memory.

package net

import (
	"internal/poll"
	"os"
	"slices"
	"syscall"
)

// memoryFiles has the listeners of which there is a file, by the inode of its real socket. memoryNetwork guards it.
var memoryFiles = map[uint64]*netFD{}

// memoryFile returns a file from which FileListener makes a listener again, in this process.
func (fd *netFD) memoryFile() (file *os.File, err error) {
	if _, tcp := fd.laddr.(*TCPAddr); !tcp || fd.isConnected {
		seededNote("refused the file of a socket that is no TCP listener")
		return nil, syscall.EOPNOTSUPP
	}
	socket := -1
	if closed := fd.memoryControl(func(real uintptr) {
		socket, _, err = poll.DupCloseOnExec(int(real))
	}); closed != nil {
		return nil, closed
	}
	if err != nil {
		return nil, os.NewSyscallError("fcntl", err)
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	memoryFiles[memoryInode(uintptr(socket))] = fd
	return os.NewFile(uintptr(socket), fd.name()), nil
}

// memoryInode returns 0 for what is no socket.
func memoryInode(socket uintptr) uint64 {
	var status syscall.Stat_t
	if syscall.Fstat(int(socket), &status) != nil || status.Mode&syscall.S_IFMT != syscall.S_IFSOCK {
		return 0
	}
	return status.Ino
}

// memoryFileListener returns a copy of the listener that a file is from. Both accept the same connections.
func memoryFileListener(file *os.File) (fd *netFD, err error, ok bool) {
	if !seededInBubble() {
		return nil, nil, false
	}
	inode := memoryInode(file.Fd())
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	original := memoryFiles[inode]
	if original == nil {
		return nil, nil, false
	}
	q := original.memory.in
	if slices.ContainsFunc(memoryBound(original.memory.key), func(open *netFD) bool { return open.memory.in == q }) {
		q.mu.Lock()
		q.copies++
		q.mu.Unlock()
	} else {
		q = newMemoryQueue()
	}
	address := *original.laddr.(*TCPAddr)
	fd = newMemoryFD(syscall.SOCK_STREAM, original.net, &address, nil, &memorySocket{in: q})
	fd.memory.options, memoryFiles[inode] = original.memory.getOptions(), fd
	return fd, memoryBind(fd, &address.Port), true
}
