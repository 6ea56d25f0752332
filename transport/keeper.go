package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/netdial"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// errSilent says that a peer is gone, paused or partitioned, and has not closed the connection.
var errSilent = errors.New("no sign of life")

// checkInterval returns the time between two checks of a connection.
func (n *Node) checkInterval() time.Duration { return n.config.KeepAlive / peers.ChecksPerKeepAlive }

// keepAliveLoop checks that the peers of all connections respond, and that their certificates still count.
func (e *endpoint) keepAliveLoop() {
	defer e.node.network.Done()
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
	node, reads := c.endpoint.node, c.reads.Load()
	action := c.liveness.Check(reads != c.checkedReads, c.sent.Swap(false))
	c.checkedReads = reads
	switch action {
	case peers.Wait:
	case peers.Ping:
		c.out.notify(func(control *control) { control.ping = true })
	case peers.Pong:
		c.out.notify(func(control *control) { control.pong = true })
	case peers.Probe:
		node.network.Go(func() { c.replaceIfStuck(reads) })
	case peers.GiveUp:
		c.end(fmt.Errorf("%w for %v", errSilent, peers.GiveUpChecks*node.checkInterval()))
	}
}

// replaceIfStuck probes the peer while the connection stays at a number of reads, and dials again if the peer responds.
func (c *conn) replaceIfStuck(reads uint64) {
	e := c.endpoint
	staysSilent := func(d time.Duration) bool {
		select {
		case <-c.dead:
			return false
		case <-e.closing.Done():
			return false
		case <-time.After(d):
			return c.reads.Load() == reads
		}
	}
	// TCP backs off its connection requests, too, so each check interval gets a new one. Most go to the known address,
	// because the name server may be unreachable as well. The name finds a peer that has moved.
	known, interval := c.net.RemoteAddr().String(), e.node.checkInterval()
	attempts := []string{known, known, string(c.dialled), known, known}
	for next := time.Now(); staysSilent(time.Until(next)); {
		next = time.Now().Add(time.Duration(len(attempts)) * interval)
		ctx, cancel := context.WithDeadline(e.closing, next)
		socket, _ := netdial.Race(ctx, attempts, interval, e.dialAny)
		cancel()
		connected := time.Now()
		if socket == nil || !e.probe(socket) {
			continue
		}
		if staysSilent(peers.ProbeGrace(e.node.config.KeepAlive, time.Since(connected))) {
			e.suggest(c.dialled, socket.RemoteAddr().String())
			c.end(fmt.Errorf("%w, although a new connection gets a response", errSilent))
			_, _ = e.dialling(c.dialled) // the next Send reports an error
		}
		return
	}
}

// dialAny connects to any address of a name.
func (e *endpoint) dialAny(ctx context.Context, _, address string) (net.Conn, error) {
	addresses, err := e.lookup(ctx, address)
	if err != nil {
		return nil, err
	}
	return e.dialer.Dial(ctx, addresses, e.dialTCP)
}

// probe reports whether a running process is behind a new socket, and closes the socket. The kernel also accepts
// connections for a paused process. But only a running one closes a connection that ends before its handshake, as nodes
// of all versions do. A hello would make the peer drop the old connection.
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
