// Added to package signal by windtunnel: signals that a seeded test sends to its own process.

package signal

import (
	"syscall"
	_ "unsafe"
)

//go:linkname seededOn runtime.seededOn
func seededOn() bool

//go:linkname seededNotify syscall.seededNotify
var seededNotify func(syscall.Signal) bool

func init() {
	if seededOn() {
		seededNotify = notify
	}
}

// notify sends a signal to the channels that are registered for it, and reports whether there are any. A new goroutine
// delivers the signal, so that the sender may continue first, as with a real signal.
func notify(s syscall.Signal) bool {
	n := signum(s)
	if n < 0 {
		return false
	}
	handlers.Lock()
	wanted := handlers.ref[n] > 0
	handlers.Unlock()
	if wanted {
		go process(s)
	}
	return wanted
}
