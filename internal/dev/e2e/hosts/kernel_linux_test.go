package hosts

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// kernel gives the unchanged programs of a host (a machine of this test, made of Linux namespaces) a wrong wall clock,
// and a disk that hangs. A seccomp filter passes their clock and sync system calls to the test.
type kernel struct {
	listener int // the descriptor on which the filter's notifications arrive

	mu       sync.Mutex    // guards the fields below
	ahead    time.Duration // how far the wall clock is ahead of the true time
	released chan struct{} // nil unless the disk hangs
	held     int           // syncs since the disk began to hang
}

// notification and response are seccomp_notif and seccomp_notif_resp of Linux.
type notification struct {
	id           uint64
	thread, _    uint32
	number, _    uint32
	_            uint64
	clock, where uint64 // the first arguments of clock_gettime
	_            [4]uint64
}

type response struct {
	id    uint64
	_     int64
	_     int32
	flags uint32
}

// intercept installs the seccomp filter for the processes that the host starts from now on.
func (h *host) intercept() {
	const load, equals, result = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_RET
	filter := []unix.SockFilter{
		{Code: load, K: 0}, // the number of the call
		{Code: equals, K: unix.SYS_FDATASYNC, Jt: 3},
		{Code: equals, K: unix.SYS_CLOCK_GETTIME, Jf: 3},
		{Code: load, K: 16}, // its first argument
		{Code: equals, K: unix.CLOCK_REALTIME, Jf: 1},
		{Code: result, K: unix.SECCOMP_RET_USER_NOTIF},
		{Code: result, K: unix.SECCOMP_RET_ALLOW},
	}
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	h.kernel = &kernel{}
	require.NoError(h.t, h.onThread(func() error {
		listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
			unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(program)))
		if errno != 0 {
			return fmt.Errorf("install a seccomp filter: %w", errno)
		}
		h.kernel.listener = int(listener)
		return nil
	}))
	go h.kernel.serve()
}

// serve responds to system calls until the host's thread and its processes have ended.
func (k *kernel) serve() {
	var waiting sync.WaitGroup
	defer unix.Close(k.listener)
	defer waiting.Wait()
	for {
		events := []unix.PollFd{{Fd: int32(k.listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(events, -1); err == nil && events[0].Revents&unix.POLLIN == 0 {
			return
		}
		var call notification
		if events[0].Revents == 0 || !k.ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) {
			continue // A signal has interrupted the poll or the call, which is repeated.
		}
		if call.number == unix.SYS_CLOCK_GETTIME {
			k.tellTime(call)
		} else {
			waiting.Go(func() { k.sync(call) })
		}
	}
}

func (k *kernel) ioctl(request uintptr, argument unsafe.Pointer) (ok bool) {
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(k.listener), request, uintptr(argument))
	return errno == 0
}

func (k *kernel) tellTime(call notification) {
	k.mu.Lock()
	now := unix.NsecToTimespec(time.Now().Add(k.ahead).UnixNano())
	k.mu.Unlock()
	local := unix.Iovec{Base: (*byte)(unsafe.Pointer(&now))}
	local.SetLen(int(unsafe.Sizeof(now)))
	remote := unix.RemoteIovec{Base: uintptr(call.where), Len: int(unsafe.Sizeof(now))}
	unix.ProcessVMWritev(int(call.thread), []unix.Iovec{local}, []unix.RemoteIovec{remote}, 0)
	k.ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&response{id: call.id}))
}

func (k *kernel) sync(call notification) {
	k.mu.Lock()
	released := k.released
	k.held++
	k.mu.Unlock()
	if released != nil {
		<-released
	}
	proceed := response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	k.ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&proceed))
}

// setClock makes the host's wall clock jump ahead of the true time.
func (h *host) setClock(ahead time.Duration) {
	h.kernel.mu.Lock()
	defer h.kernel.mu.Unlock()
	h.kernel.ahead = ahead
}

// hangDisk blocks each fdatasync until release is called. The test fails if no fdatasync was blocked.
func (h *host) hangDisk() (release func()) {
	k := h.kernel
	k.mu.Lock()
	defer k.mu.Unlock()
	k.released, k.held = make(chan struct{}), 0
	release = sync.OnceFunc(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		close(k.released)
		k.released = nil
		if k.held == 0 {
			h.t.Error("a hanging disk has blocked no write")
		}
	})
	h.t.Cleanup(release)
	return release
}

// startWithoutVDSO starts a program that has to ask the kernel for the time. It stops the process before its first
// instruction, and removes the address of the vDSO from its auxiliary vector.
func startWithoutVDSO(c *exec.Cmd) error {
	c.SysProcAttr.Ptrace = true
	if err := c.Start(); err != nil {
		return err
	}
	if _, err := unix.Wait4(c.Process.Pid, nil, 0, nil); err != nil {
		return err
	}
	return errors.Join(hideVDSO(c.Process.Pid), unix.PtraceDetach(c.Process.Pid))
}

func hideVDSO(pid int) error {
	const startOfStack, ignored, addressOfVDSO = 25, 1, 33 // index in /proc/PID/stat; AT_IGNORE; AT_SYSINFO_EHDR
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return err
	}
	at, err := strconv.ParseUint(string(bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])[startOfStack]), 10, 64)
	// The stack has argc, then argv and the environment, each with a zero at its end, and then pairs of key and value.
	word, zeros := make([]byte, 8), 0
	for step := uint64(8); err == nil && zeros < 3; at += step {
		_, err = unix.PtracePeekData(pid, uintptr(at), word)
		switch value := binary.NativeEndian.Uint64(word); {
		case value == 0:
			zeros++
		case zeros == 2 && value == addressOfVDSO:
			_, err = unix.PtracePokeData(pid, uintptr(at), binary.NativeEndian.AppendUint64(nil, ignored))
			return err
		case zeros == 2:
			step = 16
		}
	}
	return errors.Join(errors.New("the address of the vDSO is not found"), err)
}
