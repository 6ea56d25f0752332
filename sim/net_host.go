package sim

import (
	"slices"
	"strconv"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// host is a machine at one IP address. A node gets a new host when it restarts after Vanish. Only a realistic network
// (NetworkConfig.Realistic) tells the hosts of a node apart.
type host struct {
	node  string
	moves int // how often the node has changed its address; negative for an address that never had a machine
	boots int
	state hostState

	suspended time.Duration // the total length of the suspensions that have begun
	wakesAt   time.Duration // the end of the latest suspension
}

type hostState uint8

const (
	hostUp       hostState = iota // the host's kernel responds, with or without a process
	hostOff                       // the host is silent until its node restarts
	hostVanished                  // the host is gone for good
)

func (h *host) String() string { return h.node + "/" + strconv.Itoa(h.moves) }

func (h *host) suspend(now, d time.Duration) {
	h.suspended, h.wakesAt = h.suspended+max(now+d-max(h.wakesAt, now), 0), max(h.wakesAt, now+d)
}

// uptime returns the time of the host's kernel, which stands still while the host is suspended.
func (h *host) uptime(now time.Duration) time.Duration { return max(now, h.wakesAt) - h.suspended }

// afterUptime calls f when d has passed on a host. It returns the timer's entry in the World's schedule.
func (n *network) afterUptime(h *host, d time.Duration, f func()) *ticket {
	var timer *ticket
	due := h.uptime(n.now()) + max(d, 0)
	timer = n.after(d, func() {
		if at := due + h.suspended; at > n.now() {
			n.world.scheduleAt(timer, at, netRank, timer.cause) // the host was suspended, so fire later
		} else {
			f()
		}
	})
	return timer
}

// restarted returns the host of the node's next process.
func (h *host) restarted() *host {
	switch h.state {
	case hostVanished:
		return &host{node: h.node, moves: h.moves + 1}
	case hostOff:
		h.state, h.boots = hostUp, h.boots+1
	}
	return h
}

// Vanish crashes the node with its machine: its peers get no notice. On a realistic network nothing responds at its
// address any more, and after Restart its name leads to another address.
func (n *Node) Vanish() {
	n.crashMachine()
	n.host.state = hostVanished
}

func (n *Node) crashMachine() {
	n.host.state = max(n.host.state, hostOff)
	n.Crash()
}

// SetAddresses makes a name lead to the machines of several nodes, as DNS or a load balancer does. An entry that names
// no node is a dead address. Without entries, the name leads only to its own node again. It applies to "tcp", and needs
// a realistic network.
func (w *World) SetAddresses(name string, nodes ...string) {
	w.requireRealistic("SetAddresses")
	if w.net.records == nil {
		w.net.records = map[string][]string{}
	}
	w.net.records[name] = slices.Clone(nodes)
}

// SetLookups makes the node's lookups of names take some time from now on, and then fail or succeed. A lookup times out
// after 30 s. It needs a realistic network.
func (n *Node) SetLookups(take time.Duration, fail bool) {
	n.world.requireRealistic("SetLookups")
	n.resolver.takes, n.resolver.fails = min(take, peers.LookupTimeout), fail || take >= peers.LookupTimeout
}

func (w *World) requireRealistic(function string) {
	if !w.net.config.Realistic {
		w.Fail(KeyConfig, "sim: "+function+" needs a realistic network: set Config.Network.Realistic")
	}
}

// resolver holds the delay and the faults of a node's DNS lookups.
type resolver struct {
	takes   time.Duration
	fails   bool
	dead    int // number of dead addresses at the start of each result
	lookups uint64
}

// lookUp passes the addresses of a name to found, or none if the lookup fails.
func (e *endpoint) lookUp(name string, found func([]*host)) {
	r := &e.node.resolver
	r.lookups++
	var hosts []*host
	if !r.fails {
		hosts = e.net.hostsOf(name, r.dead)
	}
	if r.takes <= 0 {
		found(hosts)
		return
	}
	e.net.after(r.takes, func() { found(hosts) })
}

// hostsOf returns the hosts that a name resolves to, preceded by the given number of dead addresses. An unknown name
// resolves to no host.
func (n *network) hostsOf(name string, dead int) (hosts []*host) {
	nodes := n.records[name]
	if len(nodes) == 0 && n.world.Node(name) != nil {
		nodes = []string{name}
	}
	for _, entry := range append(make([]string, dead), nodes...) {
		if node := n.world.Node(entry); node != nil {
			hosts = append(hosts, node.host)
		} else {
			hosts = append(hosts, &host{node: name, moves: -1 - len(hosts), state: hostVanished})
		}
	}
	return hosts
}

// Place implements peers.Placer: it returns an ID of the machine and address at which the endpoint listens. On a
// realistic network all machines have the same host name and listen on the same address, as cloned machines do.
func (e *endpoint) Place() string {
	if !e.net.config.Realistic {
		return string(e.addr)
	}
	return peers.Place{
		Stack: e.host.String() + "/" + strconv.Itoa(e.host.boots), Address: ":" + strconv.Itoa(portOf(e.addr)),
		Host: "localhost", Node: e.name, Endpoint: e.id,
	}.ID()
}
