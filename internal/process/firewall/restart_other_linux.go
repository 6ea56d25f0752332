//go:build !amd64

package firewall

var timers []uint32

// restartCalls does nothing. On arm64, no tracer can change the result of an interrupted call.
func (*Firewall) restartCalls(call) {}
