package http

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http/httptrace"
	"time"

	"golang.org/x/net/http2"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// tlsConfigFor returns a TLS configuration that accepts certificates that the system or the target's CA trusts, and
// offers the target's version of HTTP and client certificate.
func tlsConfigFor(t load.Target) *tls.Config {
	config := &tls.Config{InsecureSkipVerify: t.Insecure, NextProtos: []string{"h2", "http/1.1"}}
	switch t.Version {
	case load.HTTP1:
		config.NextProtos = config.NextProtos[1:]
	case load.HTTP2:
		config.NextProtos = config.NextProtos[:1]
	}
	if own, err := t.KeyPair(); err == nil { // Validate has refused invalid certificates
		config.Certificates = []tls.Certificate{own}
	}
	if len(t.CA) == 0 {
		return config
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool() // on a system without root certificates, trust only the target's CA
	}
	roots.AppendCertsFromPEM(t.CA)
	config.RootCAs = roots
	return config
}

// maxOrigins is the maximum of origins to which a client keeps connections while no request is in flight to them.
const maxOrigins = 1000

// originOf returns the origin to which a request is sent. It increments origin.requestsInFlight, which the caller must
// decrement. Each request can have a different host, so beyond maxOrigins it evicts the least recently used idle
// origin.
func (c *Client) originOf(r *Request) *origin {
	var removed *origin
	c.mu.Lock()
	o := c.origins[r.origin]
	if o == nil {
		if len(c.origins) >= maxOrigins {
			removed = c.removeOrigin()
		}
		o = newOrigin(c, r)
		c.origins[r.origin] = o
	}
	c.uses++
	o.lastUse = c.uses
	o.requestsInFlight.Add(1)
	c.mu.Unlock()
	if removed != nil {
		removed.dropAll()
	}
	return o
}

// removeOrigin removes the least recently used origin, and returns it. It returns nil if every origin has requests in
// flight. Called under the lock.
func (c *Client) removeOrigin() (oldest *origin) {
	for _, o := range c.origins {
		if o.requestsInFlight.Load() == 0 && (oldest == nil || o.lastUse < oldest.lastUse) {
			oldest = o
		}
	}
	if oldest != nil {
		delete(c.origins, oldest.originKey)
	}
	return oldest
}

// connect makes a connection, including the TLS handshake if needed. If it fails, the transferred bytes are added to
// the sample (the parameter to) now; otherwise they are added when the connection is released.
func (c *Client) connect(ctx context.Context, o *origin, to *load.Sample) (*connection, error) {
	tcp, err := c.dialOrigin(ctx, o, &to.Phases)
	if err != nil {
		return nil, err
	}
	made := newConnection(o, &counting{Conn: tcp})
	if o.needsTunnel() {
		begun := c.env.Now()
		err := o.openTunnel(ctx, made.tcp)
		to.Phases.Connect += c.env.Now().Sub(begun)
		if err != nil {
			tcp.Close()
			made.tcp.addBytesTo(to)
			return nil, err
		}
	}
	if o.tls != nil {
		secure, begun := tls.Client(made.tcp, o.tls), c.env.Now()
		err := secure.HandshakeContext(ctx)
		to.Phases.TLS += c.env.Now().Sub(begun)
		if err == nil && o.wantedVersion == load.HTTP2 && secure.ConnectionState().NegotiatedProtocol != "h2" {
			err = errNoHTTP2
		}
		if err != nil {
			tcp.Close()
			made.tcp.addBytesTo(to)
			return nil, err
		}
		made.Conn = secure
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open[made] = struct{}{}
	return made, nil
}

// dialTCP makes a connection, and adds the durations of the DNS lookup and of connecting to the phases.
func (c *Client) dialTCP(ctx context.Context, address string, to *stats.Phases) (net.Conn, error) {
	begun := c.env.Now() // without a name to look up, connecting begins at once
	tcp, err := c.Dial(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSDone: func(httptrace.DNSDoneInfo) {
			lookupBegan := begun
			begun = c.env.Now()
			to.Lookup += begun.Sub(lookupBegan)
		},
	}), "tcp", address)
	if _, ok := errors.AsType[*net.DNSError](err); !ok {
		to.Connect += c.env.Now().Sub(begun)
	}
	return tcp, err
}

// errNoHTTP2 means that the TLS handshake offered only HTTP/2, and the target did not select it.
var errNoHTTP2 = errors.New(causeNoHTTP2)

// close closes a single plain connection directly, and several or slow connections in the background.
func (c *Client) close(dropped []*connection) {
	if len(dropped) == 0 {
		return
	}
	c.mu.Lock()
	for _, made := range dropped {
		delete(c.open, made)
	}
	c.mu.Unlock()
	switch {
	case dropped[0].closesSlowly():
		for _, made := range dropped {
			c.closing.Go(func() {
				made.hangUp()
				made.origin.noteClosed()
			})
		}
	case len(dropped) == 1:
		dropped[0].Close()
		dropped[0].origin.noteClosed()
	default:
		c.closing.Go(func() {
			for _, made := range dropped {
				made.Close()
				made.origin.noteClosed()
			}
		})
	}
}

// closeTimeout is how long the closing message of a connection may take to be written: the target may have stalled.
const closeTimeout = 250 * time.Millisecond

// closesSlowly reports whether closing the connection sends a last message, of TLS or of HTTP/2.
func (c *connection) closesSlowly() bool { return c.origin.tls != nil || c.http2 != nil }

// hangUp closes a connection for which closesSlowly is true.
func (c *connection) hangUp() {
	if c.http2 != nil {
		c.http2.goAway(http2.ErrCodeNo)
	}
	force := time.AfterFunc(closeTimeout, func() { c.tcp.Conn.Close() })
	defer force.Stop()
	c.Close()
}

// interrupt ends all reads and writes in progress.
func (c *Client) interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for made := range c.open {
		_ = made.SetDeadline(time.Unix(1, 0)) // fails only if it is closed already
	}
}

// Close closes all connections. No request may be in flight.
func (c *Client) Close() {
	c.mu.Lock()
	for made := range c.open {
		if !made.closesSlowly() {
			made.Close() // Close does not block here, so save a goroutine per connection
		} else {
			c.closing.Go(made.hangUp)
		}
	}
	clear(c.open)
	c.mu.Unlock()
	c.closing.Wait()
}
