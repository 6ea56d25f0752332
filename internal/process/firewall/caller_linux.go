package firewall

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// proc returns the path of a file in /proc that describes the caller: the thread that made the suspended system call c.
func (c call) proc(name string) string { return fmt.Sprintf("/proc/%d/%s", c.pid, name) }

func (c call) descriptor() string { return strconv.Itoa(int(int32(c.args[0]))) }

// inode returns the inode of the call's socket. It is empty if the descriptor is not a socket.
func (c call) inode() string {
	link, _ := c.readLink(c.proc("fd/" + c.descriptor())) // The link is empty after an error.
	if number, ok := strings.CutPrefix(link, "socket:["); ok {
		return strings.TrimSuffix(number, "]")
	}
	return ""
}

// protocol returns the protocol of an internet socket as /proc/net names it, such as "tcp" or "udp".
func (c call) protocol() string {
	name := make([]byte, 32)
	n, err := readProc(c, func() (int, error) {
		return syscall.Getxattr(c.proc("fd/"+c.descriptor()), "system.sockprotoname", name)
	})
	if err != nil {
		return "tcp"
	}
	protocol := strings.TrimSuffix(strings.TrimRight(string(name[:n]), "\x00"), "v6")
	return strings.TrimPrefix(strings.ToLower(protocol), "mp") // Go listens with MPTCP, which /proc lists as TCP.
}

// isNonblocking reports whether the call's socket has O_NONBLOCK.
func (c call) isNonblocking() bool {
	info, _ := c.readFile("fdinfo/" + c.descriptor()) // The caller may have been killed.
	_, rest, _ := strings.Cut(info, "flags:")
	var flags int
	_, err := fmt.Sscanf(rest, "%o", &flags)
	return err == nil && flags&syscall.O_NONBLOCK != 0
}

// isInProcess reports whether the caller is a thread of the process pid.
func (c call) isInProcess(pid int32) bool {
	_, err := os.Stat(fmt.Sprintf("/proc/%d/task/%d", pid, c.pid))
	return err == nil
}

// hasOwnNetwork reports whether the caller is in another network namespace than this process.
func (c call) hasOwnNetwork() bool {
	theirs, err := c.readLink(c.proc("ns/net"))
	ours, oursErr := os.Readlink("/proc/self/ns/net")
	return err == nil && oursErr == nil && theirs != ours
}

// command returns the arguments of the caller's process.
func (c call) command() []string {
	text, _ := c.readFile("cmdline") // The caller may have been killed.
	return strings.Split(text, "\x00")
}

// readFile reads one of the caller's files in /proc.
func (c call) readFile(name string) (string, error) {
	text, err := readProc(c, func() ([]byte, error) { return os.ReadFile(c.proc(name)) })
	return string(text), err
}

// readLink is os.Readlink with a bare syscall.Errno, for a path that may lead through the caller's folder in /proc.
func (c call) readLink(name string) (string, error) {
	var text [syscall.PathMax]byte
	n, err := readProc(c, func() (int, error) { return syscall.Readlink(name, text[:]) })
	return string(text[:max(n, 0)]), err
}

// read fills the beginning of a buffer from the caller's memory, whose mapping may end earlier.
func (c call) read(address uint64, buffer []byte) (int, error) {
	memory, err := readProc(c, func() (int, error) {
		return syscall.Open(c.proc("mem"), syscall.O_RDONLY|syscall.O_CLOEXEC, 0) // os.Open makes five system calls.
	})
	if err != nil {
		return 0, errUnreadable
	}
	defer func() { _ = syscall.Close(memory) }() // The file was only read, so Close cannot lose data.
	n, err := syscall.Pread(memory, buffer, int64(address))
	if err != nil {
		return 0, syscall.EFAULT
	}
	return n, nil
}

// readString reads a path from the caller's memory.
func (c call) readString(address uint64) (string, error) {
	var raw [syscall.PathMax]byte
	for _, size := range []int{256, len(raw)} { // Most paths are short.
		n, err := c.read(address, raw[:size])
		if text, _, isWhole := bytes.Cut(raw[:n], []byte{0}); isWhole || err != nil {
			return string(text), err
		}
	}
	return "", syscall.ENAMETOOLONG
}

// addresses reads the socket addresses that the call names from the caller's memory.
func (c call) addresses() ([]address, error) {
	const maxAddress, maxMessages, mmsghdrSize = 128, 1024, 64
	memory, err := readProc(c, func() (*os.File, error) { return os.Open(c.proc("mem")) })
	if err != nil {
		return nil, err
	}
	defer memory.Close()
	type span struct{ at, size uint64 }
	var spans []span
	switch c.number {
	case abi.bind, abi.connect:
		spans = []span{{c.args[1], c.args[2]}}
	case abi.sendto:
		spans = []span{{c.args[4], c.args[5]}}
	case abi.sendmsg, abi.sendmmsg:
		count := uint32(1)
		if c.number == abi.sendmmsg {
			count = min(uint32(c.args[2]), maxMessages)
		}
		for i := range uint64(count) {
			var header [16]byte // A struct msghdr begins with msg_name and msg_namelen.
			if _, err := memory.ReadAt(header[:], int64(c.args[1]+i*mmsghdrSize)); err != nil {
				return nil, err
			}
			spans = append(spans, span{binary.NativeEndian.Uint64(header[:]), binary.NativeEndian.Uint64(header[8:])})
		}
	}
	var all []address
	for _, s := range spans {
		if s.at == 0 {
			continue
		}
		raw := make([]byte, min(uint32(s.size), maxAddress))
		if _, err := memory.ReadAt(raw, int64(s.at)); err != nil {
			return nil, err
		}
		all = append(all, parseAddress(raw))
	}
	return all, nil
}
