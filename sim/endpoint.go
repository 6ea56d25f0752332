package sim

import (
	"context"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// endpoint is the address at which one incarnation of a node sends and receives.
type endpoint struct {
	net    *network
	env    *env
	node   *Node
	host   *host
	boots  int    // the number of boots of host when the endpoint was opened
	kind   string // "tcp" or "udp"
	addr   core.Address
	name   string // the name that it gives to peers: the node's name, unless SetPeerName changed it
	id     uint64
	closed bool

	inbox    classQueue
	notifier notifier // notified at each delivery

	peers    *peers.Table[*conn]
	routes   map[core.Address]*peer        // the peer that responded at a dialled address
	allConns []*conn                       // all connections in the order in which they were made, attached or not
	dials    map[core.Address]*dial        // the dials in progress
	replies  map[core.Address]core.Address // "udp": the origin of the last datagram from each node name

	// Only a realistic network uses these.
	failed map[core.Address]failedDials
	order  peers.Addresses // decides in which order the addresses of a name are tried
	ticker ticker          // checks the connections at an interval
}

// maxConnections is the expected maximum number of connections of an endpoint: it remembers that many peers.
const maxConnections = 128

// listen opens an endpoint of a node.
func (n *network) listen(env *env, kind, addr string) (core.Endpoint, error) {
	n.world.touch(touchedNetwork) // records that this step uses a shared resource, the network
	node := env.node
	own, err := n.addresses.claim(node.name, kind, addr)
	if err != nil {
		return nil, err
	}
	n.endpointsOpened++
	node.hasFixedPort = node.hasFixedPort || !strings.HasSuffix(addr, ":0")
	e := &endpoint{net: n, env: env, node: node, kind: kind, addr: own, name: n.peerName(node), id: n.endpointsOpened}
	e.host, e.boots = node.host, node.host.boots
	if kind == "tcp" {
		e.peers = peers.New[*conn](maxConnections)
		e.routes = make(map[core.Address]*peer)
		e.dials = make(map[core.Address]*dial)
		if n.config.Realistic {
			e.failed = make(map[core.Address]failedDials)
			e.ticker.start(e)
		}
	} else {
		e.replies = make(map[core.Address]core.Address)
	}
	n.addresses.add(e)
	return e, nil
}

// Addr returns the node's name and the port.
func (e *endpoint) Addr() core.Address { return e.addr }

// Send implements core.Endpoint. It is an interleaving point; on "tcp" it waits while a connection is made.
//
//go:norace
func (e *endpoint) Send(ctx context.Context, to core.Address, m core.Message) error {
	if detector.Built { // Under -race, hide the simulator's own memory accesses from the race detector.
		defer detector.Hide().Restore()
	}
	t := e.env.callingTask()
	e.env.notifyMessageObservers(m, false)
	t.yield()
	e.net.world.injector.mayDelay()
	e.net.world.touch(touchedNetwork)
	err := e.send(ctx, t, to, m)
	e.env.checkAlive() // a rule that judged the message may have crashed this node
	if err == nil {
		e.net.world.maybeCrashAfterSend(t, to)
	}
	t.sends = ""
	e.env.ReportError(err)
	return err
}

func (e *endpoint) send(ctx context.Context, t *task, to core.Address, m core.Message) error {
	if err := e.checkSend(ctx, m); err != nil {
		return notDelivered(to, err)
	}
	if e.kind == "udp" {
		return e.sendDatagram(to, m)
	}
	for {
		if side := e.connectionTo(to); side != nil {
			return e.sendOn(side, to, m, e.net.world.injector.drawSendFault())
		}
		if hostOf(to) == "" {
			return notDelivered(to, unreachable(to, "not connected"))
		}
		if err := e.dialAndWait(t, ctx, to); err != nil {
			return notDelivered(to, err)
		}
		if e.closed {
			return notDelivered(to, core.ErrClosed)
		}
	}
}

// checkSend returns why a message cannot be sent at all, or nil.
func (e *endpoint) checkSend(ctx context.Context, m core.Message) error {
	switch {
	case e.closed:
		return core.ErrClosed
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case len(m.Body) > e.net.config.MessageLimit:
		return core.ErrTooLarge
	case m.Class >= core.ClassCount:
		return errClass
	}
	return nil
}

func notDelivered(to core.Address, cause error) error {
	return &core.SendError{To: to, Definite: true, Cause: cause}
}

// Recv implements core.Endpoint: the most urgent message first, the oldest first within a class. A message
// that has arrived takes precedence over an ended ctx.
//
//go:norace
func (e *endpoint) Recv(ctx context.Context) (core.Address, core.Message, error) {
	if detector.Built {
		defer detector.Hide().Restore()
	}
	t := e.env.callingTask()
	e.net.world.touch(touchedNetwork)
	if !e.inbox.isEmpty() {
		t.yield() // otherwise a task whose inbox is never empty would be atomic
	}
	for {
		e.net.world.touch(touchedNetwork)
		if e.closed {
			return "", core.Message{}, core.ErrClosed
		}
		if p := e.inbox.pop(); p != nil {
			from, m := e.unpack(p)
			e.env.notifyMessageObservers(m, true)
			if t.workload {
				e.net.world.noteProgress()
			}
			return from, m, nil
		}
		e.notifier.notified = false // the notification was for messages that have been received since
		if err := t.await(&e.notifier, ctx, core.Forever, waitRecv, string(e.addr)); err != nil {
			return "", core.Message{}, err
		}
	}
}

// unpack returns a packet's message, and recycles the packet. In the trace, the packet becomes the cause of what the
// receiver does next.
//
//go:norace
func (e *endpoint) unpack(p *packet) (core.Address, core.Message) {
	from, m := p.from, core.Message{Class: p.class, Body: p.body}
	if p.to == nil {
		e.replies[from], m.Sender = p.reply, p.reply
	} else {
		p.to.other.pending[p.class]--
		m.Sender, m.Peer = p.to.peer.Address(), p.to.other.endpoint.node.identity
	}
	e.net.world.event = p.cause
	e.net.recycle(p)
	return from, m
}

// Close implements core.Endpoint. Messages sent before still arrive; messages not yet received are lost.
func (e *endpoint) Close() error {
	e.env.checkAlive()
	e.net.world.touch(touchedNetwork)
	if e.closed {
		return core.ErrClosed
	}
	e.closeConnections((*conn).close)
	return nil
}

// Sign implements peers.Notary. A simulated proof is the node's identity and the text, which no simulated node forges.
func (e *endpoint) Sign(text []byte) []byte {
	if e.node.identity == nil {
		return nil
	}
	return slices.Concat([]byte(e.node.identity.Role+"\n"+e.node.identity.Name+"\n"), text)
}

// Signer implements peers.Notary.
func (*endpoint) Signer(text, proof []byte) (core.Peer, bool) {
	parts := strings.SplitN(string(proof), "\n", 3)
	if len(parts) < 3 || parts[2] != string(text) {
		return core.Peer{}, false
	}
	return core.Peer{Role: parts[0], Name: parts[1]}, true
}
