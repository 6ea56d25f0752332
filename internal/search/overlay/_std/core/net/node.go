// Added to package net by windtunnel: connections and datagrams between the nodes of a cluster. Each node is a process;
// the host, which started them, carries frames from node to node.

package net

import (
	"context"
	shm "internal/goos"
	"internal/stringslite"
	"os"
	"sync"
	"syscall"
	"time"
	_ "unsafe"
)

// nodeDialTime is how long a dial waits if the other machine is off, as on Linux.
const nodeDialTime = 127 * time.Second

//go:linkname seededSend runtime.seededSend
func seededSend(f *shm.Frame, data []byte)

//go:linkname seededAddress runtime.seededAddress
func seededAddress() uint32

//go:linkname seededHostname runtime.seededHostname
func seededHostname() string

//go:linkname seededNodeMemory runtime.seededNodeMemory
func seededNodeMemory() *shm.Node

//go:linkname seededPid runtime.seededPid
func seededPid() int

//go:linkname seededDeliver runtime.seededDeliver
var seededDeliver func(f *shm.Frame, data []byte)

// nodeConnection is this node's side of a connection to another node.
type nodeConnection struct {
	id, peer uint64
	in, out  *memoryQueue
	answer   chan uint64 // the kind of frame that replies to the dial

	resumed chan struct{}        // the next reader waits for it; may be nil; in.mu guards it
	stacks  map[nodeStack][]byte // the texts of the writers' stacks; nil unless the host asks for them
}

// nodeConnections has the connections to other nodes that are not closed, by their number.
var nodeConnections = struct {
	sync.Mutex
	all    map[uint64]*nodeConnection
	dialed uint64 // the number of dials so far
}{all: map[uint64]*nodeConnection{}}

func init() {
	if seededAddress() != 0 {
		seededDeliver = nodeDeliver
	}
}

func nodeIP(address uint64) IP {
	return IPv4(byte(address>>24), byte(address>>16), byte(address>>8), byte(address))
}

// nodeAddress returns an address in the network of the nodes as a number, and 0 for any other address.
func nodeAddress(ip IP) uint64 {
	if b := ip.To4(); seededAddress() != 0 && b != nil && b[0] == 10 {
		return uint64(b[0])<<24 | uint64(b[1])<<16 | uint64(b[2])<<8 | uint64(b[3])
	}
	return 0
}

// nodeIsOther reports whether an address belongs to another node.
func nodeIsOther(ip IP) bool { return nodeAddress(ip) != 0 && !memoryIsEthernet(ip) }

// nodeResolves reports whether name is a possible name of a node.
func nodeResolves(name string) bool {
	name = stringslite.TrimSuffix(name, ".")
	if seededAddress() == 0 || memoryIsLocalhost(name) || !shm.IsNodeName(name) && name != shm.HostName {
		return false
	}
	nodeRemember(name, shm.AddressOf(name))
	return true
}

// nodeLookup returns the addresses for a node's name. The node's own name and the host need no name server.
func nodeLookup(ctx context.Context, host string) (found []IPAddr, err error) {
	name, names := stringslite.TrimSuffix(host, "."), &seededNodeMemory().Names
	switch {
	case name == shm.HostName:
		return []IPAddr{{IP: nodeIP(shm.AddressOf(name))}}, nil
	case stringsEqualFold(name, seededHostname()):
		return []IPAddr{{IP: nodeIP(uint64(seededAddress()))}}, nil
	}
	resolver := names.Resolver
	addresses, count := names.Resolve(name)
	if resolver.Delay > 0 {
		response := time.NewTimer(time.Duration(resolver.Delay))
		defer response.Stop()
		select {
		case <-response.C:
		case <-ctx.Done():
			return nil, newDNSError(mapErr(ctx.Err()), host, "")
		}
	}
	if resolver.Fails {
		return nil, newDNSError(errServerTemporarilyMisbehaving, host, "")
	}
	if count == 1 {
		nodeRemember(name, addresses[0])
	}
	for _, address := range addresses[:count] {
		found = append(found, IPAddr{IP: nodeIP(address)})
	}
	return found, nil
}

func nodeLookupHost(ctx context.Context, host string) (found []string, err error) {
	addresses, err := nodeLookup(ctx, host)
	for _, address := range addresses {
		found = append(found, address.IP.String())
	}
	return found, err
}

// nodeCanonicalName adds a final dot to a name, or returns "" if no node can have it. Nodes have no aliases.
func nodeCanonicalName(name string) string {
	switch {
	case !nodeResolves(name):
		return ""
	case name[len(name)-1] == '.':
		return name
	}
	return name + "."
}

// nodeNames has the names of the machines that this one has looked up, or that have connected to it. It has no lock,
// which would be a point of the schedule: only one goroutine runs at a time. It allocates nothing, which the race
// detector would take for a write.
var nodeNames struct {
	count int
	all   [1024]struct {
		address uint64
		size    int
		name    [shm.MaxName]byte
	}
}

//go:norace
func nodeRemember(name string, address uint64) {
	if nodeNames.count < len(nodeNames.all) && nodeNameOf(address) == "" {
		known := &nodeNames.all[nodeNames.count]
		known.address, known.size = address, min(len(name), len(known.name))
		for i := range known.size { // copy reports to the race detector even from a function with go:norace
			known.name[i] = name[i]
		}
		nodeNames.count++
	}
}

// nodeNameOf returns the name of the machine with an address, or nothing if it is not known here.
//
//go:norace
func nodeNameOf(address uint64) string {
	if address == uint64(seededAddress()) {
		return seededHostname()
	}
	for i := range nodeNames.count {
		if known := &nodeNames.all[i]; known.address == address {
			return string(known.name[:known.size])
		}
	}
	return ""
}

func (c *nodeConnection) send(kind, port uint64, data []byte) {
	seededSend(&shm.Frame{Kind: kind, Conn: c.id, Peer: c.peer, Port: port}, data)
}

func newNodeConnection(id, peer uint64) *nodeConnection {
	c := &nodeConnection{id: id, peer: peer, in: newMemoryQueue(), out: newMemoryQueue()}
	seededOutsideBubble(func() { c.answer = make(chan uint64, 1) })
	c.in.node, c.out.node = c, c
	nodeConnections.Lock()
	nodeConnections.all[id] = c
	nodeConnections.Unlock()
	return c
}

func (c *nodeConnection) forget() {
	nodeConnections.Lock()
	delete(nodeConnections.all, c.id)
	nodeConnections.Unlock()
}

// nodeDeliver receives a frame from another node.
func nodeDeliver(f *shm.Frame, data []byte) {
	switch f.Kind {
	case shm.FrameDial:
		nodeRemember(string(data), f.Peer)
		nodeAccept(f)
		return
	case shm.FrameDatagram, shm.FrameUnreachable:
		nodeReceive(f, data)
		return
	case shm.FramePause:
		nodePause(f)
		return
	}
	nodeConnections.Lock()
	c := nodeConnections.all[f.Conn]
	nodeConnections.Unlock()
	if c == nil {
		if f.Kind == shm.FrameData || f.Kind == shm.FrameAccepted { // closed here, or from before this node's restart
			seededSend(&shm.Frame{Kind: shm.FrameReset, Conn: f.Conn, Peer: f.Peer}, nil)
		}
		return
	}
	switch f.Kind {
	case shm.FrameAccepted, shm.FrameRefused:
		if f.Port != 0 { // the host asks for the stack of each write
			c.stacks = map[nodeStack][]byte{}
		}
		c.answer <- f.Kind
	case shm.FrameTaken: // flow control: the peer has read f.Port bytes
		c.out.mu.Lock()
		c.out.sent -= int(f.Port)
		c.out.mu.Unlock()
		c.out.changed.Broadcast()
	case shm.FrameReset, shm.FrameTimedOut:
		c.reset(f.Kind == shm.FrameTimedOut)
	default:
		c.receive(f.Kind, data)
	}
}

// receive takes data, or notes that no more follows.
func (c *nodeConnection) receive(kind uint64, data []byte) {
	q := c.in
	q.mu.Lock()
	closed := q.readerClosed
	if kind == shm.FrameEnd {
		q.writerClosed = true
	} else if !closed {
		if len(q.data) == 0 {
			c.send(shm.FrameUnread, 1, nil) // tells the host that this socket has unread data
		}
		// Writes of the host are never split, because the host is not under test.
		q.arrive(data, c.peer != shm.AddressOf(shm.HostName))
	}
	q.mu.Unlock()
	q.changed.Broadcast()
	if closed && kind == shm.FrameData {
		c.send(shm.FrameReset, 0, nil)
	}
}

// reset ends the connection by an error.
func (c *nodeConnection) reset(timedOut bool) {
	c.forget()
	c.in.mu.Lock()
	c.in.reset, c.in.timedOut = !c.in.writerClosed, timedOut
	c.in.writerClosed = true
	c.in.mu.Unlock()
	c.out.mu.Lock()
	c.out.readerClosed, c.out.answered = true, true // answered: the writer knows that the reader is closed
	c.out.mu.Unlock()
	c.in.changed.Broadcast()
	c.out.changed.Broadcast()
	select {
	case c.answer <- shm.FrameReset:
	default: // the connection was accepted
	}
}

// nodeEnds returns the addresses of the sender and the receiver of a frame that has arrived.
func nodeEnds(f *shm.Frame) (from, to memoryEnd) {
	return memoryEnd{nodeIP(f.Peer), int(f.From)}, memoryEnd{nodeIP(uint64(seededAddress())), int(f.Port)}
}

// nodeAccept replies to the dial of another node.
func nodeAccept(f *shm.Frame) {
	client, server := nodeEnds(f)
	client.port &^= shm.ReachesLoopback
	memoryNetwork.Lock()
	listener := memoryFind("tcp", client, server)
	for _, ip := range []IP{{127, 0, 0, 1}, IPv6loopback} {
		if listener == nil && f.From&shm.ReachesLoopback != 0 {
			client.ip, server.ip = ip, ip
			listener = memoryFind("tcp", client, server)
		}
	}
	memoryNetwork.Unlock()
	if listener == nil {
		seededSend(&shm.Frame{Kind: shm.FrameRefused, Conn: f.Conn, Peer: f.Peer}, nil)
		return
	}
	c := newNodeConnection(f.Conn, f.Peer)
	listener.memory.connect(newMemoryConnection(listener.net, listener.family, server, client, c.in, c.out))
	c.send(shm.FrameAccepted, 0, nil)
}

// nodeDial connects to another node. p describes the socket that is to be connected.
func nodeDial(ctx context.Context, p memoryPlan) (*netFD, error) {
	client := memoryEnd{nodeIP(uint64(seededAddress())), p.local.port}
	if client.port == 0 {
		memoryNetwork.Lock()
		client.port = memoryNextPort()
		memoryNetwork.Unlock()
	}
	nodeConnections.Lock()
	nodeConnections.dialed++
	id := uint64(seededAddress())<<32 | uint64(seededPid())<<20&0xfff00000 | nodeConnections.dialed&0xfffff
	nodeConnections.Unlock()
	c := newNodeConnection(id, nodeAddress(p.remote.ip))
	seededSend(&shm.Frame{
		Kind: shm.FrameDial, Conn: id, Peer: c.peer, Port: uint64(p.remote.port), From: uint64(client.port),
	}, nil)
	late := time.NewTimer(nodeDialTime)
	defer late.Stop()
	select {
	case answer := <-c.answer:
		if answer == shm.FrameAccepted {
			return newMemoryConnection(p.network, p.family, client, p.remote, c.in, c.out), nil
		}
	case <-late.C:
		c.abandonDial()
		return nil, os.NewSyscallError("connect", syscall.ETIMEDOUT)
	case <-ctx.Done():
		c.abandonDial()
		return nil, mapErr(ctx.Err())
	}
	c.forget()
	return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
}

func (c *nodeConnection) abandonDial() {
	c.forget()
	if seededNodeMemory().Realistic { // the host repeats the dial until it gets a reset
		c.send(shm.FrameReset, 0, nil)
	}
}

// nodeReceive receives a datagram, or the notice that a sent datagram had no receiver.
func nodeReceive(f *shm.Frame, data []byte) {
	from, to := nodeEnds(f)
	memoryNetwork.Lock()
	receiver := memoryFind("udp", from, to)
	connected := receiver != nil && receiver.raddr != nil
	memoryNetwork.Unlock()
	switch {
	case receiver != nil && f.Kind == shm.FrameDatagram:
		receiver.memory.in.deliver(memoryDatagram{data, &UDPAddr{IP: from.ip, Port: from.port}, to.ip})
	case connected:
		receiver.memory.in.refuse()
	case f.Conn == shm.Connected:
		seededSend(&shm.Frame{Kind: shm.FrameUnreachable, Peer: f.Peer, Port: f.From, From: f.Port}, nil)
	}
}
