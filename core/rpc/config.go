package rpc

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Config sets the limits of a Node. The zero value is ready for use.
type Config struct {
	// CallsOut is the maximum number of calls that wait for a reply at the same time, 1 to 65,536; 0 means 4,096.
	// Further calls fail immediately with a definite error.
	CallsOut int
	// CallsIn is the maximum number of requests that are handled in tasks at the same time, 1 to 65,536; 0 means
	// 4,096. Further requests get the response Busy immediately, and further notifications are dropped.
	CallsIn int
	// Timeout is the time limit of a call whose context has no deadline from WithTimeout of this package, 1 ms to
	// 1 h; 0 means 5 s.
	Timeout time.Duration
	// Grace is how long the requests in flight may take when the node shuts down, at most 1 h. Meanwhile new requests
	// get the response Busy, unless their handler runs in the receiving task (HandleInline). When Grace has passed, the
	// contexts of the handlers end, the handlers get another second to respond, and the endpoint is closed. With 0,
	// Serve ends at once. See [Node.Wait].
	Grace time.Duration
	// Permit decides about requests and notifications of peers with a certificate. nil: all may send everything.
	Permit Permissions
	// Preloads lets peers send the large parts of a request ahead of it, with Node.Preload (the method "rpc.preload").
	// The Node then keeps up to 32 MiB of such parts, each for five minutes after its last use.
	Preloads bool
}

// Permissions decides who may send what.
type Permissions interface {
	// Permit returns why a peer may not send requests and notifications of a method; they then get the response
	// NotPermitted.
	Permit(peer core.Peer, method string) error
}

const (
	maxCalls     = 1 << slotBits
	defaultCalls = 4096

	fewCallsOut = 16 // in a rare branch: enough for a node with several peers

	minTimeout     = time.Millisecond
	maxTimeout     = time.Hour
	defaultTimeout = 5 * time.Second
)

func (c Config) withDefaults() Config {
	if c.CallsOut == 0 {
		c.CallsOut = defaultCalls
	}
	if c.CallsIn == 0 {
		c.CallsIn = defaultCalls
	}
	if c.Timeout == 0 {
		c.Timeout = defaultTimeout
	}
	return c
}

func (c Config) validate() error {
	if c.CallsOut < 1 || c.CallsOut > maxCalls {
		return fmt.Errorf("rpc: config: CallsOut is %d, must be 1 to %d", c.CallsOut, maxCalls)
	}
	if c.CallsIn < 1 || c.CallsIn > maxCalls {
		return fmt.Errorf("rpc: config: CallsIn is %d, must be 1 to %d", c.CallsIn, maxCalls)
	}
	if c.Timeout < minTimeout || c.Timeout > maxTimeout {
		return fmt.Errorf("rpc: config: Timeout is %v, must be %v to %v",
			c.Timeout, minTimeout, maxTimeout)
	}
	if c.Grace < 0 || c.Grace > maxTimeout {
		return fmt.Errorf("rpc: config: Grace is %v, must be 0 to %v", c.Grace, maxTimeout)
	}
	return nil
}
