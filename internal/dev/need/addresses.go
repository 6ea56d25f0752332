package need

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
)

// RefusingAddress is a loopback address at which nothing listens. The address of a closed listener is no substitute:
// the system may give its port to a test of another package at once.
const RefusingAddress = "127.0.0.1:1"

// These ports are below the range from which the system chooses, so that no listener on port 0 gets one of them.
const (
	firstPort = 10_000
	portCount = 20_000
)

var (
	randomPort  = rand.Uint32N(portCount) // Each process begins at a different port.
	portsChosen atomic.Uint32
)

// FreeAddress returns a loopback address for a server that listens only later, or that stops and starts again. Each
// call returns another port.
func FreeAddress() string {
	for range portCount {
		address := fmt.Sprintf("127.0.0.1:%d", firstPort+(randomPort+portsChosen.Add(1))%portCount)
		if listener, err := net.Listen("tcp", address); err == nil && listener.Close() == nil {
			return address
		}
	}
	panic("no port on 127.0.0.1 is free")
}
