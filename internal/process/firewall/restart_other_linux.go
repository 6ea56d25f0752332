//go:build !amd64

package firewall

// timers has the system calls that set a timer and that the firewall intercepts. There are none except on amd64.
var timers []uint32

// restartCalls does nothing here. On amd64 it traces a process, so that signals do not make the system calls that the
// firewall suspends fail with EINTR. On arm64, no tracer can change the result of an interrupted call.
func (*Firewall) restartCalls(call) {}
