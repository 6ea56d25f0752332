package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/simlib/db/redis"
)

// Redis is a node that runs the installed Redis or Valkey.
type Redis struct{ *Node }

// Redis adds a machine and starts the installed redis-server on it, or else valkey-server, as StartServer does. It
// listens on port 6379 when this returns. It keeps nothing over a restart, unless args say so: "--appendonly", "yes".
func (c *Cluster) Redis(name string, args ...string) *Redis {
	c.t.Helper()
	return c.startRedis(name, "", args)
}

// RedisReplica is like Redis, but starts a replica of another server. The replica gets the primary's arguments,
// followed by its own. It has the data of the primary when this returns. A role that Sentinel gives to either server
// survives a restart. Replicas and Sentinels use the primary's --requirepass.
func (c *Cluster) RedisReplica(name string, primary *Redis, args ...string) *Redis {
	c.t.Helper()
	args = slices.Concat(c.requestOf(primary, "start "+name).Args, args)
	if slices.Contains(args, "--replicaof") || slices.Contains(args, "--slaveof") {
		c.t.Fatalf("cluster: start %s: neither it nor %s may have the argument --replicaof: RedisReplica sets that",
			name, primary.name)
	}
	r := c.startRedis(name, primary.name, args)
	err := retry(func() error {
		if err := r.requireInfo("master_link_status:up"); err != nil {
			return err
		}
		return primary.requireInfo(fmt.Sprintf("ip=%s,port=%d,state=online", name, control.RedisPort))
	})
	if err != nil {
		c.t.Fatalf("cluster: start %s: it has not caught up with %s within %v: %v\n%s",
			name, primary.name, recoveryTime, err, r.latestOutput())
	}
	return r
}

// startRedis starts a server, which is a replica unless primary is empty.
func (c *Cluster) startRedis(name, primary string, args []string) *Redis {
	c.t.Helper()
	if slices.Contains(args, "--port") {
		c.t.Fatalf("cluster: start %s: the port of Redis is always %d: each node has its own", name, control.RedisPort)
	}
	// The role is set in a config file, as in a deployment: Sentinel rewrites the file, whereas an argument would undo
	// a failover at the next restart. Every server gets the settings of a replica, since it may become one. By default,
	// a primary would wait 5 s before it syncs a new replica.
	config := fmt.Sprintf("replica-announce-ip %s\nrepl-diskless-sync-delay 0\n", name)
	if password, ok := passwordOf(args); ok {
		config += "masterauth " + quoteRedis(password) + "\n"
	}
	if primary != "" {
		config += fmt.Sprintf("replicaof %s %d\n", primary, control.RedisPort)
	}
	r := &Redis{c.Add(name)}
	guest := &control.Guest{Kind: control.Redis, Primary: primary, Config: config}
	r.askHost(control.Request{Action: control.Start, Guest: guest, Args: args})
	r.WaitForPort(control.RedisPort)
	return r
}

// Address returns "NAME:6379".
func (r *Redis) Address() string { return net.JoinHostPort(r.name, strconv.Itoa(control.RedisPort)) }

// URL returns "redis://NAME:6379".
func (r *Redis) URL() string { return "redis://" + r.Address() }

// requestOf returns the request that has started a server of this cluster. action names the caller's operation in the
// error message if there is no such request.
func (c *Cluster) requestOf(r *Redis, action string) control.Request {
	c.t.Helper()
	for _, started := range c.service.redis {
		if r != nil && r.Node != nil && r.c == c && r.name == started.Node {
			return started
		}
	}
	c.t.Fatalf("cluster: %s: the primary must be a server that this cluster has started by Redis", action)
	return control.Request{}
}

// requireInfo returns an error unless the server's reply to "INFO replication" contains a text.
func (r *Redis) requireInfo(text string) error {
	reply, err := askRedis(r.Address(), r.c.requestOf(r, "ask "+r.name).Args, "INFO", "replication")
	if err == nil && !strings.Contains(strings.Join(reply, ""), text) {
		return fmt.Errorf("the INFO of %s lacks %s", r.name, text)
	}
	return err
}

// askRedis sends a command on a new connection. It first authenticates if serverArgs set a password.
func askRedis(address string, serverArgs []string, command ...string) (reply []string, err error) {
	err = withConn(address, func(conn net.Conn) error {
		if password, ok := passwordOf(serverArgs); ok {
			if _, err := redis.Command(conn, "AUTH", password); err != nil {
				return err
			}
		}
		reply, err = redis.Command(conn, command...)
		return err
	})
	return reply, err
}

// passwordOf returns the password that the arguments of a server require. If they set several, the last counts.
func passwordOf(args []string) (password string, ok bool) {
	for i := 1; i < len(args); i++ {
		if args[i-1] == "--requirepass" {
			password = args[i]
		}
	}
	return password, password != ""
}

// quoteRedis returns a text as one argument in a configuration file.
func quoteRedis(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(text) + `"`
}
