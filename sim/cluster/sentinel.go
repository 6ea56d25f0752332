package cluster

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

const (
	sentinelPort = 26379
	masterName   = "mymaster"
)

// sentinelConfig is a format string that takes the primary's host and port, and the quorum. It shortens Redis's
// timeouts of 30 s and 3 min, with which no fault of Disturb would last long enough for a failover.
const sentinelConfig = `sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel monitor mymaster %s %d %d
sentinel down-after-milliseconds mymaster 1000
sentinel failover-timeout mymaster 3000
`

// Sentinels are the nodes that run Redis Sentinel for one primary and its replicas.
type Sentinels struct {
	Nodes []*Node

	c *Cluster
}

// Sentinels adds a machine for each name and starts Redis Sentinel on it, on port 26379. They monitor the primary under
// the name "mymaster", with a majority as their quorum. They consider a server down after 1 s, and their
// failover-timeout is 3 s. When this returns, they know each other and the replicas, so a failover can begin.
func (c *Cluster) Sentinels(primary *Redis, names ...string) *Sentinels {
	c.t.Helper()
	started := c.requestOf(primary, "start Sentinels")
	replicas := 0
	for _, r := range c.service.redis {
		if r.Guest.Primary == primary.name && !slices.Contains(r.Args, "--sentinel") {
			replicas++
		}
	}
	switch {
	case len(names) == 0:
		c.t.Fatal("cluster: start Sentinels: there are no names: give one for each node, usually three")
	case started.Guest.Primary != "":
		c.t.Fatalf("cluster: start Sentinels: %s is a replica: give them its primary", primary.name)
	case replicas == 0:
		c.t.Fatalf("cluster: start Sentinels: %s has no replica to fail over to: call RedisReplica first", primary.name)
	}
	config := fmt.Sprintf(sentinelConfig, primary.name, control.RedisPort, len(names)/2+1)
	if password, ok := passwordOf(started.Args); ok {
		config += fmt.Sprintf("sentinel auth-pass %s %s\n", masterName, quoteRedis(password))
	}
	s := &Sentinels{c: c}
	for _, name := range names {
		n := c.Add(name)
		guest := &control.Guest{Kind: control.Redis, Primary: primary.name, Config: config}
		n.askHost(control.Request{Action: control.Start, Guest: guest, Args: []string{"--sentinel"}})
		s.Nodes = append(s.Nodes, n)
	}
	for _, n := range s.Nodes {
		s.awaitDiscovery(n, replicas)
	}
	return s
}

// awaitDiscovery waits until a Sentinel knows the replicas and all other Sentinels.
func (s *Sentinels) awaitDiscovery(n *Node, replicas int) {
	s.c.t.Helper()
	err := retry(func() error {
		view, err := viewOf(n)
		if err == nil && (view.replicas < replicas || view.others < len(s.Nodes)-1) {
			return fmt.Errorf("it knows %d of %d replicas and %d of %d other Sentinels",
				view.replicas, replicas, view.others, len(s.Nodes)-1)
		}
		return err
	})
	if err != nil {
		s.c.t.Fatalf("cluster: start %s: it is not ready within %v: %v\n%s",
			n.name, recoveryTime, err, n.latestOutput())
	}
}

// Addresses returns "NAME:26379" for each Sentinel.
func (s *Sentinels) Addresses() (addresses []string) {
	for _, n := range s.Nodes {
		addresses = append(addresses, sentinelAddress(n))
	}
	return addresses
}

func sentinelAddress(n *Node) string { return net.JoinHostPort(n.name, strconv.Itoa(sentinelPort)) }

// Set changes an option of all Sentinels, as SENTINEL SET does: Set("down-after-milliseconds", "5000"). Call it before
// Disturb.
func (s *Sentinels) Set(option, value string) {
	s.c.t.Helper()
	for _, n := range s.Nodes {
		if _, err := askRedis(sentinelAddress(n), nil, "SENTINEL", "SET", masterName, option, value); err != nil {
			s.c.t.Fatalf("cluster: set %s of %s: %v", option, n.name, err)
		}
	}
}

// Primary waits until no failover is under way, and returns the primary. That requires that a majority of the Sentinels
// respond, that all which respond name the same server and reach it, and that this server has the primary role. The
// test fails if that takes more than two minutes.
func (s *Sentinels) Primary() *Redis {
	s.c.t.Helper()
	var primary *Redis
	err := retry(func() error {
		var views []sentinelView
		for _, n := range s.Nodes {
			if view, err := viewOf(n); err == nil {
				views = append(views, view)
			}
		}
		name, err := agreedPrimary(views, len(s.Nodes))
		if err != nil {
			return err
		}
		primary = &Redis{&Node{s.c, name}}
		return primary.requireInfo("role:master")
	})
	if err != nil {
		s.c.t.Fatalf("cluster: the Sentinels have no primary within %v: %v", recoveryTime, err)
	}
	return primary
}

// sentinelView is what one Sentinel knows.
type sentinelView struct {
	sentinel, primary string // the names of this Sentinel, and of the server that it considers the primary
	flags             string // flags is "master" unless the primary is down, or is being replaced.
	replicas, others  int    // how many replicas and other Sentinels it knows
}

func viewOf(n *Node) (sentinelView, error) {
	reply, err := askRedis(sentinelAddress(n), nil, "SENTINEL", "MASTER", masterName)
	fields := map[string]string{}
	for i := 1; i < len(reply); i += 2 {
		fields[reply[i-1]] = reply[i]
	}
	view := sentinelView{sentinel: n.name, primary: fields["ip"], flags: fields["flags"]}
	view.replicas, _ = strconv.Atoi(fields["num-slaves"]) // Without a reply, both are 0.
	view.others, _ = strconv.Atoi(fields["num-other-sentinels"])
	return view, err
}

// agreedPrimary returns the primary on which the responding Sentinels agree. total is the number of all Sentinels.
func agreedPrimary(views []sentinelView, total int) (string, error) {
	if len(views) <= total/2 {
		return "", fmt.Errorf("only %d of %d respond", len(views), total)
	}
	for _, view := range views {
		switch first := views[0]; {
		case view.flags != "master":
			return "", fmt.Errorf("for %s, %s has the flags %s", view.sentinel, view.primary, view.flags)
		case view.primary != first.primary:
			return "", fmt.Errorf("%s names %s, and %s names %s",
				first.sentinel, first.primary, view.sentinel, view.primary)
		}
	}
	return views[0].primary, nil
}
