// Added to package net by windtunnel: unix sockets in memory. Their files are real.

package net

import (
	"context"
	"os"
	"syscall"
)

// memoryMaxUnixName is the length of the longest path of a socket.
const memoryMaxUnixName = 107

// memoryUnnamed is the name that package syscall shows for a socket that is not bound.
const memoryUnnamed = "@"

// memoryUnixKey names a unix socket in memoryNetwork: by its file, so that all paths to it are the same, or by its type
// and its name if it has no file.
func memoryUnixKey(network, name string) (string, error) {
	if name == "" || name[0] == '@' {
		return network + name, nil
	}
	return memoryFileKey(name)
}

// memoryBindUnix makes the file of a socket, and adds it to memoryNetwork, which is locked.
func memoryBindUnix(network string, local *UnixAddr, fd *netFD) error {
	if local.Name == "" {
		memoryNetwork.port++
		local.Name = "@" + memoryNumber(memoryNetwork.port)
	}
	if local.Name[0] != '@' {
		err := error(syscall.EINVAL)
		if len(local.Name) <= memoryMaxUnixName {
			err = memoryMakeSocketFile(local.Name)
		}
		if err == syscall.EEXIST {
			err = syscall.EADDRINUSE
		}
		if err != nil {
			return os.NewSyscallError("bind", err)
		}
	}
	key, err := memoryUnixKey(network, local.Name)
	if err != nil {
		return os.NewSyscallError("bind", err)
	}
	if local.Name[0] == '@' && len(memoryBound(key)) > 0 {
		return os.NewSyscallError("bind", syscall.EADDRINUSE)
	}
	fd.memory.key = key
	memoryNetwork.bound[key] = []*netFD{fd}
	return nil
}

// memoryListenUnix opens a listener, or a datagram socket. ok is false if the caller must use a real socket.
func memoryListenUnix(network string, local *UnixAddr) (fd *netFD, err error, ok bool) {
	if !seededInBubble() || network == "unixpacket" || seededRealSockets() { // in the bubble: in the simulation
		return nil, nil, false
	}
	address := &UnixAddr{Net: network}
	if local != nil {
		address.Name = local.Name
	}
	kind := syscall.SOCK_STREAM
	if network == "unixgram" {
		kind = syscall.SOCK_DGRAM
	}
	fd = newMemoryFD(kind, network, address, nil, &memorySocket{in: newMemoryQueue()})
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	return fd, memoryBindUnix(network, address, fd), true
}

// memoryFindUnix returns the socket in memory with a name. ok is false if the socket is not of this process and the run
// may reach other processes: the caller must then use a real socket.
func memoryFindUnix(network, name string) (fd *netFD, err error, ok bool) {
	key, err := memoryUnixKey(network, name)
	if err != nil {
		return nil, os.NewSyscallError("connect", err), true
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	_, known := memoryNetwork.bound[key]
	switch open := memoryBound(key); {
	case len(open) > 0 && open[0].net == network:
		return open[0], nil, true
	case len(open) > 0:
		return nil, os.NewSyscallError("connect", syscall.EPROTOTYPE), true
	case known || name == "" || name[0] == '@':
		return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED), true
	case seededAllowsOutside():
		return nil, nil, false
	}
	seededSeeksSocket(name) // notes an attempt to reach a well-known server's socket
	return nil, memoryRefuse(network, name, syscall.ECONNREFUSED), true
}

func memoryDialUnix(ctx context.Context, network string, local, remote *UnixAddr) (fd *netFD, err error, ok bool) {
	if !seededInBubble() || network == "unixpacket" || remote == nil || remote.Name == "" || seededRealSockets() {
		return nil, nil, false
	}
	if err := ctx.Err(); err != nil {
		return nil, mapErr(err), true
	}
	if fd, err, ok = localDialUnix(ctx, network, remote.Name); ok { // the socket of a simulated server
		return fd, err, true
	}
	peer, err, ok := memoryFindUnix(network, remote.Name)
	if err != nil || !ok {
		return nil, err, ok
	}
	client := &UnixAddr{Net: network, Name: memoryUnnamed}
	server := &UnixAddr{Net: network, Name: peer.laddr.(*UnixAddr).Name}
	if local != nil && local.Name != "" {
		client.Name = local.Name
	}
	if network == "unixgram" {
		fd = newMemoryFD(syscall.SOCK_DGRAM, network, client, server, &memorySocket{in: newMemoryQueue()})
		fd.memory.peer = peer.memory
	} else {
		toServer, toClient := newMemoryQueue(), newMemoryQueue()
		accepted := newMemoryFD(peer.sotype, network, server, client, &memorySocket{in: toServer, out: toClient})
		peer.memory.connect(accepted)
		fd = newMemoryFD(peer.sotype, network, client, server, &memorySocket{in: toClient, out: toServer})
	}
	if client.Name == memoryUnnamed {
		return fd, nil, true
	}
	memoryNetwork.Lock()
	defer memoryNetwork.Unlock()
	if err := memoryBindUnix(network, client, fd); err != nil {
		fd.memory.close()
		return nil, err, true
	}
	return fd, nil, true
}

// memorySendUnix sends a datagram to an address, or to the socket's connected peer. On a stream connection, it writes
// the data like Write.
func (fd *netFD) memorySendUnix(data []byte, to *UnixAddr) (int, error) {
	if fd.memory.out != nil {
		return fd.memoryWrite(data)
	}
	if err := fd.memory.sendError(0); err != nil {
		return 0, err
	}
	receiver, err := fd.memory.unixReceiver(to)
	if err != nil {
		return 0, os.NewSyscallError("sendto", err)
	}
	receiver.in.deliver(memoryDatagram{data: data, from: fd.laddr})
	memorySent() // adds scheduling points
	return len(data), nil
}

// unixReceiver returns the socket with an address or, for nil, the connected peer of s.
//
//go:norace
func (s *memorySocket) unixReceiver(to *UnixAddr) (*memorySocket, error) {
	switch peer := s.peer; {
	case to != nil:
	case peer == nil:
		return nil, syscall.ENOTCONN
	case peer.closed:
		s.peer = nil
		return nil, syscall.ECONNREFUSED
	default:
		memoryNetwork.Lock() // keep this lock: it is a scheduling point, and failure files number the points
		defer memoryNetwork.Unlock()
		return peer, nil
	}
	receiver, err, ok := memoryFindUnix("unixgram", to.Name)
	switch {
	case err != nil:
		return nil, err.(*os.SyscallError).Err
	case !ok:
		return nil, syscall.ECONNREFUSED
	}
	return receiver.memory, nil
}

// memoryReceiveUnix takes a datagram. On a stream connection, it reads like Read.
func (fd *netFD) memoryReceiveUnix(p []byte) (int, *UnixAddr, error) {
	if fd.memory.out != nil {
		n, err := fd.memory.read(p)
		return n, nil, err
	}
	datagram, err := fd.memory.nextDatagram(0)
	n := copy(p, datagram.data)
	if from, _ := datagram.from.(*UnixAddr); from != nil && from.Name != memoryUnnamed {
		return n, from, err
	}
	return n, nil, err
}

// memoryNoDescriptors returns the error for an attempt to send file descriptors to another process.
func memoryNoDescriptors() error {
	memoryLacks("sending a file descriptor over a unix socket") // reports that this is not simulated
	return os.NewSyscallError("sendmsg", syscall.EOPNOTSUPP)
}
