package cluster

import (
	"net"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/control"
)

// Redis is a node that runs the installed Redis or Valkey.
type Redis struct{ *Node }

// Redis adds a machine and starts the installed redis-server on it, or else valkey-server, as StartServer does. It
// listens on port 6379 when this returns. It keeps nothing over a restart, unless args say so: "--appendonly", "yes".
func (c *Cluster) Redis(name string, args ...string) *Redis {
	c.t.Helper()
	if slices.Contains(args, "--port") {
		c.t.Fatalf("cluster: start %s: the port of Redis is always %d: each node has its own", name, control.RedisPort)
	}
	r := &Redis{c.Add(name)}
	r.do(control.Request{Action: control.Start, Guest: &control.Guest{Kind: control.Redis}, Args: args})
	r.WaitForPort(control.RedisPort)
	return r
}

// Address returns "NAME:6379".
func (r *Redis) Address() string { return net.JoinHostPort(r.name, strconv.Itoa(control.RedisPort)) }

// URL returns "redis://NAME:6379".
func (r *Redis) URL() string { return "redis://" + r.Address() }
