//go:build !linux || windtunnel_portable

package transport

import "net"

// tune does nothing where the kernel's unsent bytes cannot be bounded.
func tune(net.Conn) {}

// networkStack returns "": the network stack has no known identifier here.
func networkStack() string { return "" }
