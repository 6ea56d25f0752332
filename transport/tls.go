package transport

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/errno"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// TLS encrypts the connections of a node. Both sides need a certificate: peers without TLS are refused.
type TLS struct {
	// Certificate returns the node's certificate. It is called for each connection, so a renewed certificate takes
	// effect with the next connection. A connection ends when its peer's certificate expires, and the next Send
	// connects again.
	Certificate func() (*tls.Certificate, error)
	// Identify returns who the peer is, or why it is refused; the peer receives the text of the error, too. chain has
	// the certificates that the peer has sent, its own first; it may be empty. Package tls has verified only that the
	// peer has the key of the first certificate. With an error, Identify returns the peer's claimed identity, for logs.
	// dialled is true if this node has dialled the peer.
	Identify func(chain []*x509.Certificate, dialled bool) (core.Peer, error)
	// Recheck returns an error if a connected peer is not accepted any more, which ends its connection. It is called
	// once every Config.KeepAlive for each connection. If it is nil, only the expiry of the certificate ends a
	// connection.
	Recheck func(core.Peer) error
	// Now returns the time against which certificates expire; nil means the machine's clock.
	Now func() time.Time
	// Serve handles the connections of other protocols, by their names in TLS (ALPN). Their peers are not identified.
	// ctx ends with the endpoint and after Config.HandshakeTimeout; the connection is closed after the call.
	Serve map[string]func(ctx context.Context, socket net.Conn)
}

// protocolName is the name of this package's protocol in TLS (ALPN).
const protocolName = "windtunnel"

func (t *TLS) validate() error {
	if t != nil && (t.Certificate == nil || t.Identify == nil) {
		return errors.New("transport: config: TLS needs Certificate and Identify")
	}
	return nil
}

// config returns the settings of package tls for one connection.
func (t *TLS) config() *tls.Config {
	config := &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{protocolName},
		// TLS.Identify verifies certificates in place of package tls, so that both sides can report what is wrong.
		// Session tickets are disabled, so that Identify is called for each connection.
		InsecureSkipVerify:     true, //nolint:gosec // see above
		ClientAuth:             tls.RequestClientCert,
		SessionTicketsDisabled: true,

		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return t.Certificate() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return t.Certificate() },
	}
	for name := range t.Serve {
		config.NextProtos = append(config.NextProtos, name)
	}
	return config
}

// identity is what is known about a peer with a certificate.
type identity struct {
	peer  *core.Peer
	until time.Time // when the peer's certificate expires
}

// id returns the number by which a peer is recognized when it reconnects. The peer chooses the ID in its hello itself,
// so the number also depends on its certificate. Otherwise a peer could get another peer's messages.
func (i identity) id(theirs hello) uint64 {
	if i.peer == nil {
		return theirs.endpoint
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %s", theirs.endpoint, i.peer))
	return binary.LittleEndian.Uint64(sum[:])
}

// refusedError says why one side refused the other. Both sides get the same text.
type refusedError struct {
	cause  error
	byPeer bool
}

func (e *refusedError) Error() string { return e.cause.Error() }

func (e *refusedError) Unwrap() error { return e.cause }

// Is matches core.ErrRefused, unless the reason was too many connections, which is temporary.
func (e *refusedError) Is(target error) bool {
	return target == core.ErrRefused && !errors.Is(e.cause, errCrowded)
}

var (
	errNoTLS         = errors.New("the peer ended the TLS handshake without a TLS response: see its log")
	errExpired       = errors.New("the certificate of the peer has ended")
	errOtherProtocol = errors.New("another protocol was served") // not a failure
)

// secure performs the TLS handshake on a socket, whose deadline is set, and identifies the peer. Without TLS it returns
// the socket.
func (e *endpoint) secure(socket net.Conn, dialled bool) (net.Conn, identity, error) {
	t := e.node.config.TLS
	if t == nil {
		return socket, identity{}, nil
	}
	var secured *tls.Conn
	if dialled {
		config := t.config()
		config.NextProtos = config.NextProtos[:1]
		secured = tls.Client(socket, config)
	} else {
		secured = tls.Server(socket, t.config())
	}
	began := time.Now()
	if err := secured.HandshakeContext(e.closing); err != nil {
		if errors.Is(err, io.EOF) && peers.HandshakeTimedOut(time.Since(began), e.node.config.HandshakeTimeout) {
			err = os.ErrDeadlineExceeded
		}
		return socket, identity{}, e.handshakeError(socket, err, dialled)
	}
	state := secured.ConnectionState()
	if serve := t.Serve[state.NegotiatedProtocol]; serve != nil && !dialled {
		ctx, cancel := context.WithTimeout(e.closing, e.node.config.HandshakeTimeout)
		defer cancel()
		serve(ctx, secured)
		_ = secured.Close()
		return secured, identity{}, errOtherProtocol
	}
	peer, err := t.Identify(state.PeerCertificates, dialled)
	if err == nil && len(state.PeerCertificates) == 0 {
		err = ErrNeedsCertificate
	}
	if !dialled {
		e.logConnect(socket, peer, err)
	}
	if err != nil {
		refuse(secured, err)
		return secured, identity{}, &refusedError{cause: err}
	}
	return secured, identity{&peer, state.PeerCertificates[0].NotAfter}, nil
}

// UnknownPeer describes a peer without a certificate for logs, by the address of its machine.
func UnknownPeer(socket net.Conn) core.Peer {
	host, _, _ := net.SplitHostPort(socket.RemoteAddr().String())
	return core.Peer{Name: host, Role: "unknown node at"}
}

// logConnect records the decision about a peer that has dialled this node.
func (e *endpoint) logConnect(socket net.Conn, peer core.Peer, refused error) {
	if peer == (core.Peer{}) {
		peer = UnknownPeer(socket)
	}
	core.LogDecision(e.log, peer, "connect", refused)
}

// handshakeError returns the error of a failed handshake. A peer that does not speak TLS gets the reason.
func (e *endpoint) handshakeError(socket net.Conn, err error, dialled bool) error {
	var plain tls.RecordHeaderError
	isPlain := errors.As(err, &plain)
	switch {
	case dialled && (isPlain || errors.Is(err, io.EOF) || errno.Is(err, syscall.ECONNRESET)):
		return errNoTLS
	case dialled || !isPlain || plain.Conn == nil:
		return fmt.Errorf("TLS handshake: %w", err)
	}
	if other := identifyForeign(plain.RecordHeader[:]); other.Protocol == "HTTP" {
		answerForeign(socket, other)
		return other
	}
	e.logConnect(socket, core.Peer{}, ErrNeedsCertificate)
	refuse(socket, ErrNeedsCertificate)
	return &refusedError{cause: ErrNeedsCertificate}
}

// refuse sends the peer the reason for a refusal, and waits until it has probably been read: closing a socket with
// unread data would reset the connection, and the reason could be lost.
func refuse(socket net.Conn, cause error) {
	text := cause.Error()
	text = text[:min(len(text), maxHelloBytes)]
	frame := append(header{kind: kindReject, length: uint32(len(text))}.append(nil), text...)
	if _, err := socket.Write(frame); err != nil {
		return
	}
	if half, ok := socket.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	_ = socket.SetReadDeadline(time.Now().Add(time.Second))
	_, _ = io.CopyN(io.Discard, socket, 64<<10)
}

// checkCertificate returns an error if the certificate of a connection's peer has expired or is not accepted any more.
func (c *conn) checkCertificate() error {
	t := c.endpoint.node.config.TLS
	if t == nil {
		return nil
	}
	now := time.Now
	if t.Now != nil {
		now = t.Now
	}
	switch {
	case now().After(c.identity.until):
		return errExpired
	case t.Recheck != nil:
		return t.Recheck(*c.identity.peer)
	}
	return nil
}

// tcpOf returns the TCP connection below a connection.
func tcpOf(socket net.Conn) net.Conn {
	if secured, ok := socket.(*tls.Conn); ok {
		return secured.NetConn()
	}
	return socket
}
