//go:build !linux || windtunnel_portable

package http

import "net"

// canInspect is false: this system does not show unacknowledged bytes. So the outcome of a request that arrives when
// the target is closing its idle connection is unknown.
const canInspect = false

func unacknowledged(net.Conn) (n int64, ok bool) { return 0, false }

func waitReadable(net.Conn) func() { return func() {} }
