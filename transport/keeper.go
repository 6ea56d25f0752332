package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// errSilent says that a peer is gone, paused or partitioned, and has not closed the connection.
var errSilent = errors.New("no sign of life")

// checkInterval returns the time between two checks of a connection.
func (n *Node) checkInterval() time.Duration { return n.config.KeepAlive / peers.ChecksPerKeepAlive }

// keepAliveLoop checks that the peers of all connections respond, and that their certificates are still valid.
func (e *endpoint) keepAliveLoop() {
	defer e.node.goroutines.Done()
	ticker := time.NewTicker(e.node.checkInterval())
	defer ticker.Stop()
	for checks := 1; ; checks++ {
		select {
		case <-ticker.C:
		case <-e.closing.Done():
			return
		}
		for _, c := range e.connections() {
			c.checkSilence()
			if checks%peers.ChecksPerKeepAlive != 0 {
				continue
			}
			if err := c.checkCertificate(); err != nil {
				c.end(err)
			}
		}
	}
}

// checkSilence does what the connection's failure detector decides.
func (c *conn) checkSilence() {
	node, pongs := c.endpoint.node, c.pongs.Load()
	switch c.liveness.Check(peers.Traffic{Reads: c.reads.Load(), Pongs: pongs}, c.sent.Swap(false)) {
	case peers.Wait:
	case peers.Ping:
		c.out.notify(func(control *control) { control.ping = true })
	case peers.Pong:
		c.out.notify(func(control *control) { control.pong = true })
	case peers.Probe:
		node.goroutines.Go(func() { c.replaceIfStuck(c.net.RemoteAddr().String(), pongs) })
	case peers.ProbeName:
		node.goroutines.Go(func() { c.replaceIfStuck(string(c.dialled), pongs) })
	case peers.GiveUp:
		c.end(fmt.Errorf("%w for %v", errSilent, peers.GiveUpChecks*node.checkInterval()))
	}
}

// replaceIfStuck probes the peer at an address, over a new socket. If the peer responds there but not on this
// connection, it ends this connection and dials again. pongs is the connection's count of received pongs before the
// probe.
func (c *conn) replaceIfStuck(address string, pongs uint64) {
	e, keepAlive := c.endpoint, c.endpoint.node.config.KeepAlive
	if c.probing.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(e.closing, peers.ProbeTimeout(keepAlive))
	defer cancel()
	socket, err := e.dialAny(ctx, address)
	if err != nil {
		return
	}
	if c.probing.Swap(true) {
		_ = socket.Close()
		return
	}
	connected := time.Now()
	responded := e.probe(socket)
	c.probing.Store(false)
	if !responded {
		return
	}
	select {
	case <-c.dead:
	case <-e.closing.Done():
	case <-time.After(peers.ProbeGrace(keepAlive, time.Since(connected))):
		if c.pongs.Load() == pongs {
			e.setNextAddress(c.dialled, socket.RemoteAddr().String())
			c.end(fmt.Errorf("%w, although a new connection gets a response", errSilent))
			_, _ = e.ensureDialling(c.dialled) // the next Send reports an error
		}
	}
}

// dialAny connects to any address of a name.
func (e *endpoint) dialAny(ctx context.Context, address string) (net.Conn, error) {
	addresses, err := e.lookup(ctx, address)
	if err != nil {
		return nil, err
	}
	return e.dialer.Dial(ctx, addresses, e.dialTCP)
}

// probe reports whether a running process is behind a new socket, and closes the socket. The kernel also accepts
// connections for a paused process. But only a running process closes a connection that ends before its handshake, as
// nodes of all versions do. The probe sends no hello, which would make the peer drop the old connection.
func (e *endpoint) probe(socket net.Conn) bool {
	defer socket.Close()
	stop := context.AfterFunc(e.closing, func() { _ = socket.Close() })
	defer stop()
	_ = socket.SetDeadline(time.Now().Add(e.node.config.HandshakeTimeout))
	if half, ok := socket.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	_, err := socket.Read(make([]byte, 1))
	return errors.Is(err, io.EOF)
}
