package transport

import (
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// conn is one connection after its handshake: a reader, a writer and what they share.
type conn struct {
	endpoint *endpoint
	peer     *peer
	net      net.Conn
	hello    hello // the peer's hello
	identity identity
	out      *outbox
	dead     chan struct{} // closed when the connection has ended
	ending   sync.Once

	dialled  core.Address   // the address that this node has dialled; empty if the peer has dialled
	reads    atomic.Uint64  // reads of the socket that have returned data
	pongs    atomic.Uint64  // pongs received
	sent     atomic.Bool    // data was written since the last call of checkSilence
	probing  atomic.Bool    // a second connection, which probes whether the peer is alive, has been made
	liveness peers.Liveness // only checkSilence uses it

	window [core.ClassCount]atomic.Int64 // flow control: bytes that the peer may still send, by message class
	// Guarded by the inbox's lock:
	taken  [core.ClassCount]int // bytes that Recv took and that are not yet granted again
	fenced bool                 // the inbox accepts no more messages from this connection

	sequence uint64 // this connection's sequence number (see TakeTurn), as the peer reports it; only the reader uses it
}

func newConn(e *endpoint, socket net.Conn, theirs hello, who identity, dialled core.Address) *conn {
	c := &conn{
		endpoint: e, net: socket, hello: theirs, identity: who,
		dialled: dialled, liveness: peers.Liveness{Dialled: dialled != ""},
		out:  newOutbox(e.node.config),
		dead: make(chan struct{}),
	}
	for class := range c.window {
		c.window[class].Store(int64(e.node.config.Window))
	}
	return c
}

// start runs the reader and the writer. The caller holds the endpoint's lock, and the endpoint is open.
func (c *conn) start() {
	c.endpoint.node.goroutines.Add(2)
	go c.write()
	go c.read()
}

// TakeTurn implements peers.Connection. A turn is a sequence number that orders the connections to one peer. It is sent
// before the first message on this connection.
func (c *conn) TakeTurn(turn uint64) {
	c.out.notify(func(control *control) { control.turn = turn })
}

// consumed counts a message that Recv took. It returns the number of bytes to grant to the peer, or 0 while they
// are too few to be worth a frame.
func (c *conn) consumed(m core.Message) int {
	c.taken[m.Class] += len(m.Body) + messageOverhead
	if c.taken[m.Class] < c.endpoint.node.config.grantSize() {
		return 0
	}
	grant := c.taken[m.Class]
	c.taken[m.Class] = 0
	return grant
}

// grant allows the peer to send more bytes of a message class.
func (c *conn) grant(class core.Class, bytes int) {
	c.window[class].Add(int64(bytes)) // before the peer can know of the grant
	c.out.notify(func(control *control) { control.grant[class] += uint32(bytes) })
}

// errKilled says that this node ends abruptly.
var errKilled = errors.New("the node was killed")

// end closes the connection. Only the first call has an effect; a cause of nil or io.EOF means an orderly end.
func (c *conn) end(cause error) {
	c.ending.Do(func() {
		close(c.dead)
		orderly := cause == nil || errors.Is(cause, io.EOF)
		if !orderly {
			// Closing the TLS layer would first send an alert, and could wait for a peer that is gone.
			_ = tcpOf(c.net).Close()
		}
		_ = c.net.Close()
		count := &c.endpoint.node.count
		// lostTail counts the queued messages that will never be written.
		count.lostTail.Add(uint64(c.out.end()))
		c.endpoint.detach(c)
		if orderly || errors.Is(cause, errKilled) {
			return
		}
		count.connectionsLost.Add(1)
		if errors.Is(cause, errSilent) {
			count.halfOpen.Add(1)
		}
		if errors.Is(cause, errProtocol) {
			count.violations.Add(1)
		}
		c.endpoint.log.Info("connection lost", "peer", c.hello.name, "role", c.hello.role, "cause", cause)
	})
}

// drain writes what is queued, for at most the linger time, and then ends the connection.
func (c *conn) drain() {
	_ = c.net.SetDeadline(time.Now().Add(c.endpoint.node.config.Linger))
	c.out.drain()
}

// reset closes the connection with a TCP reset, so that it ends abruptly for the peer, too.
func (c *conn) reset() {
	if tcp, ok := tcpOf(c.net).(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	c.end(errKilled)
}
