package http

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

var wsaPoll = windows.NewLazySystemDLL("ws2_32.dll").NewProc("WSAPoll")

// wouldBlock reports whether a read of a socket would have to wait.
func wouldBlock(fd uintptr) bool {
	const readable = 0x100 // POLLRDNORM; the end of the stream and errors are always reported
	poll := struct {
		socket           uintptr
		events, returned int16
	}{socket: fd, events: readable}
	ready, _, _ := wsaPoll.Call(uintptr(unsafe.Pointer(&poll)), 1, 0)
	return int32(ready) == 0
}
