//go:build !linux || windtunnel_portable

package transport

import "net"

// tune does nothing. On Linux, it limits the data that a socket has accepted but not yet sent.
func tune(net.Conn) {}

// networkStack returns "". On Linux, it identifies the kernel and the network namespace of this process.
func networkStack() string { return "" }
