// Added to package poll by windtunnel: reads of pipes. The poller does not handle pipes, so a read would stop all
// goroutines. A simulated test has no child processes, so only its own writes can end the wait.

package poll

import (
	"syscall"
	"unsafe"
)

//go:linkname seededAwaitPipe runtime.seededAwaitPipe
func seededAwaitPipe(sema *uint32)

var seededPeek = syscall.NewLazyDLL("kernel32.dll").NewProc("PeekNamedPipe")

// seededReaders counts the goroutines that wait for any pipe. It needs no lock: only one goroutine runs at a time.
var seededReaders struct{ count, sema uint32 }

// seededAwaitData returns when a read would not block. The error means that the file has been closed.
//
//go:norace
func (fd *FD) seededAwaitData() error {
	for fd.kind == kindPipe && fd.isBlocking && seededInBubble() {
		if fd.closing() {
			return errClosing(fd.isFile)
		}
		var waiting uint32
		ok, _, _ := seededPeek.Call(uintptr(fd.Sysfd), 0, 0, 0, uintptr(unsafe.Pointer(&waiting)), 0)
		if uint32(ok) == 0 || waiting > 0 {
			break
		}
		seededReaders.count++
		seededAwaitPipe(&seededReaders.sema)
	}
	return nil
}

// seededWakeReaders is called when a file has been written or closed.
//
//go:norace
func (fd *FD) seededWakeReaders() {
	for ; fd.kind == kindPipe && seededReaders.count > 0; seededReaders.count-- {
		runtime_Semrelease(&seededReaders.sema)
	}
}
