package programs

import (
	"os"
	"runtime"
	"syscall"
	"testing"
	"unsafe"
)

// The system computes for about a second in one call, while another goroutine can run.
func TestSlowSystemCall(t *testing.T) {
	random, err := os.Open("/dev/urandom")
	if err != nil {
		t.Fatal(err)
	}
	defer random.Close()
	buffer, parts := make([]byte, 512<<10), make([]syscall.Iovec, 1024)
	for i := range parts {
		parts[i] = syscall.Iovec{Base: &buffer[0], Len: uint64(len(buffer))}
	}
	fd, done := random.Fd(), make(chan bool)
	go close(done)
	_, _, errno := syscall.Syscall(syscall.SYS_READV, fd, uintptr(unsafe.Pointer(&parts[0])), uintptr(len(parts)))
	if errno != 0 {
		t.Fatal(errno)
	}
	<-done
}

// A call ends only when another goroutine has run.
func TestSystemCallWaitsForGoroutine(t *testing.T) {
	var pipe [2]int
	if err := syscall.Pipe(pipe[:]); err != nil {
		t.Fatal(err)
	}
	go func() {
		runtime.Gosched()
		syscall.Write(pipe[1], []byte{1})
	}()
	if _, err := syscall.Read(pipe[0], make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
}
