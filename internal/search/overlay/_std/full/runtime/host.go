// Added to package runtime by windtunnel: the descriptors by which a process reaches its host.

package runtime

import (
	"internal/goarch"
	shm "internal/goos"
	"internal/stringslite"
	"unsafe"
)

// seededIsolatesPlainRun is false, because the host's firewall keeps unseeded runs from reaching real servers.
const seededIsolatesPlainRun = false

// seededOpenRun maps the memory that a run shares with its host. It returns nil if the process is not a run.
func seededOpenRun() *shm.Run {
	fd, ok := seededDescriptor(shm.RunVariable + "=")
	if !ok {
		return nil
	}
	return (*shm.Run)(seededMap(fd, unsafe.Sizeof(shm.Run{})))
}

// seededDescriptor returns the file descriptor that a variable of the environment names, as in "NAME=3".
func seededDescriptor(name string) (fd int32, ok bool) {
	digits := seededTakeVariable(name)
	for i := range len(digits) {
		fd = fd*10 + int32(digits[i]-'0')
	}
	return fd, digits != ""
}

func seededMachineInit() { // It sets up the process as a node, its disk and its run server, where each applies.
	seededNodeInit()
	seededDiskInit()
	seededServerInit()
}

func seededOwnsDisk() bool { return seededDisk.memory != nil } // whether the process has a simulated disk

func seededAwaitsHost() bool { return seededDisk.awaitsHost } // whether the host must read disk records

// seededNodeInit reads from the environment whether this process is a node.
func seededNodeInit() {
	fd, ok := seededDescriptor(shm.NodeVariable + "=")
	if !ok {
		return
	}
	seededNode = (*shm.Node)(seededMap(fd, unsafe.Sizeof(shm.Node{})))
	const fcntl, setFlags, closeOnExec = 72*goarch.IsAmd64 + 25*goarch.IsArm64, 2, 1
	seededSystemCall(fcntl, uintptr(seededNode.Link), setFlags, closeOnExec, 0)   // the pipe from the host
	seededSystemCall(fcntl, uintptr(seededNode.Link+1), setFlags, closeOnExec, 0) // the pipe to the host
	if seededNode.Debugger != 0 {
		seededAwaitDebugger()
	}
}

// seededAwaitDebugger waits until a debugger has attached to this process and resumed it, or until the host has
// withdrawn its request for one.
func seededAwaitDebugger() {
	const setTracer, untraced = 0x59616d61, "\nTracerPid:\t0\n"
	// Without this call, Linux's Yama module lets only ancestors of the process attach.
	seededSystemCall(sys_prctl, setTracer, uintptr(seededNode.Debugger), 0, 0)
	text := seededDisk.link[:] // borrows a static buffer
	for seededNode.Debugger != 0 {
		copy(text, "/proc/self/status\x00")
		fd := open(&text[0], _O_RDONLY|_O_CLOEXEC, 0)
		n := read(fd, unsafe.Pointer(&text[0]), int32(len(text)))
		closefd(fd)
		status := seededString(text[:max(n, 0)])
		for status != "" && !stringslite.HasPrefix(status, untraced) {
			status = status[1:]
		}
		if status == "" {
			return
		}
		usleep(10_000)
	}
}

// seededAwaitWindow reports that the node's window, an interval of virtual time, has ended, and waits for the next.
func seededAwaitWindow(node *shm.Node) {
	const read, write, interrupted = 0*goarch.IsAmd64 + 63*goarch.IsArm64, 1*goarch.IsAmd64 + 64*goarch.IsArm64, 4
	var signal [1]byte
	seededSystemCall(write, uintptr(node.Link+1), uintptr(unsafe.Pointer(&signal)), 1, 0)
	for {
		n, errno := seededSystemCall(read, uintptr(node.Link), uintptr(unsafe.Pointer(&signal)), 1, 0)
		if errno == interrupted {
			continue
		}
		if errno != 0 || n == 0 {
			exit(1) // the host has ended, or the power is off
		}
		break
	}
}
