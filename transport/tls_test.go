package transport_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"io"
	"math/big"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
	"github.com/windtunnel/windtunnel/transport"
)

// certificate returns a self-signed certificate that is valid for a day.
func certificate(t *testing.T, name string) *tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// permissiveTLS returns settings that accept every certificate.
func permissiveTLS(t *testing.T, name string) *transport.TLS {
	own := certificate(t, name)
	return &transport.TLS{
		Certificate: func() (*tls.Certificate, error) { return own, nil },
		Identify: func(chain []*x509.Certificate, _ bool) (core.Peer, error) {
			if len(chain) == 0 {
				return core.Peer{}, errors.New("no certificate")
			}
			return core.Peer{Name: chain[0].Subject.CommonName, Role: "tester"}, nil
		},
	}
}

func TestMessagesHaveThePeerOfTheCertificate(t *testing.T) {
	a := listen(t, newNode(t, transport.Config{Name: "a", TLS: permissiveTLS(t, "ann")}))
	b := listen(t, newNode(t, transport.Config{Name: "b", TLS: permissiveTLS(t, "ben")}))
	send(t, a, b.Addr(), "hello")
	_, m, err := b.Recv(t.Context())
	require.NoError(t, err)
	require.Equal(t, &core.Peer{Name: "ann", Role: "tester"}, m.Peer)
	send(t, b, m.Sender, "answer")
	_, m, err = a.Recv(t.Context())
	require.NoError(t, err)
	require.Equal(t, "tester ben", m.Peer.String())
}

func TestBothSidesOfARefusalGetItsReason(t *testing.T) {
	refusing := func(name string) *transport.TLS {
		s := permissiveTLS(t, name)
		s.Identify = func([]*x509.Certificate, bool) (core.Peer, error) { return core.Peer{}, errors.New("not you") }
		return s
	}
	for name, c := range map[string]struct {
		from, to      *transport.TLS
		sent, refused string // the error of the sender, and the log text of the receiver
	}{
		"by the node that was dialled": {
			permissiveTLS(t, "a"), refusing("b"), `the peer refuses the connection: "not you"`, "not you",
		},
		"by the node that dials": {
			refusing("a"), permissiveTLS(t, "b"), "not you", `refuses the connection: \"not you\"`,
		},
		"without a certificate": {
			nil, permissiveTLS(t, "b"),
			`the peer refuses the connection: "connections to this node need a certificate"`,
			"connections to this node need a certificate",
		},
		"without a certificate at the other side": {
			permissiveTLS(t, "a"), nil,
			"the peer ended the TLS handshake without a TLS response: see its log",
			"the peer speaks TLS",
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := newLogRecorder()
			from := listen(t, newNode(t, transport.Config{Name: "a", TLS: c.from}))
			to := listen(t, newNode(t, transport.Config{Name: "b", TLS: c.to, Log: log.logger()}))
			err := from.Send(t.Context(), to.Addr(), text("hello"))
			require.EqualError(t, err, "cannot reach "+string(to.Addr())+": "+c.sent)
			require.Equal(t, c.to != nil, errors.Is(err, core.ErrRefused), "only a TLS peer gives a final refusal")
			log.await(c.refused)
		})
	}
}

func TestAConnectionEndsWhenTheCertificateOfItsPeerNoLongerCounts(t *testing.T) {
	var late, revoked atomic.Bool
	settings := permissiveTLS(t, "b")
	settings.Now = func() time.Time {
		if late.Load() {
			return time.Now().Add(48 * time.Hour)
		}
		return time.Now()
	}
	settings.Recheck = func(peer core.Peer) error {
		if revoked.Load() {
			return errors.New("no longer " + peer.String())
		}
		return nil
	}
	log := newLogRecorder()
	from := listen(t, newNode(t, transport.Config{Name: "a", TLS: permissiveTLS(t, "a")}))
	to := listen(t, newNode(t, transport.Config{
		Name: "b", TLS: settings, Log: log.logger(), KeepAlive: 20 * time.Millisecond,
	}))
	arrives := func(body string) bool {
		if from.Send(t.Context(), to.Addr(), text(body)) != nil {
			return false
		}
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		_, m, err := to.Recv(ctx)
		return err == nil && string(m.Body) == body
	}
	sendUntilItArrives := func(body string) {
		for arrived := false; !arrived; {
			arrived = arrives(body)
		}
	}
	sendUntilItArrives("first") // a busy machine can lose the connection
	for reason, cause := range map[string]*atomic.Bool{
		"the certificate of the peer has ended": &late, "no longer tester a": &revoked,
	} {
		cause.Store(true)
		for !log.has(reason) {
			arrives("second")
		}
		cause.Store(false)
		sendUntilItArrives("third") // repeats until the sender has noticed the end of the connection, too
	}
}

func TestAnotherProtocolIsServedOnTheSamePort(t *testing.T) {
	settings := permissiveTLS(t, "b")
	settings.Serve = map[string]func(context.Context, net.Conn){
		"echo": func(_ context.Context, socket net.Conn) { _, _ = io.CopyN(socket, socket, 5) },
	}
	to := listen(t, newNode(t, transport.Config{Name: "b", TLS: settings}))
	socket, err := tls.Dial("tcp", string(to.Addr()), &tls.Config{
		InsecureSkipVerify: true, NextProtos: []string{"echo"},
	})
	require.NoError(t, err)
	defer socket.Close()
	_, err = io.WriteString(socket, "hello")
	require.NoError(t, err)
	answer, err := io.ReadAll(socket)
	require.NoError(t, err)
	require.Equal(t, "hello", string(answer))
}

// remoteSocket is a connection of which only the peer's address is known.
type remoteSocket struct {
	net.Conn
	address net.Addr
}

func (s remoteSocket) RemoteAddr() net.Addr { return s.address }

func TestAnUnknownPeerIsNamedWithoutItsPort(t *testing.T) {
	socket := remoteSocket{address: &net.TCPAddr{IP: net.IPv6loopback, Port: 40001}}
	require.Equal(t, core.Peer{Name: "::1", Role: "unknown node at"}, transport.UnknownPeer(socket))
}

func TestASignatureNamesItsSignerAndIsValidOnlyForItsText(t *testing.T) {
	notary := func(settings *transport.TLS) peers.Notary {
		return listen(t, newNode(t, transport.Config{Name: "a", TLS: settings})).(peers.Notary)
	}
	refusing := permissiveTLS(t, "eva")
	refusing.Identify = func([]*x509.Certificate, bool) (core.Peer, error) { return core.Peer{}, errors.New("not you") }
	stop, ben := []byte("stop"), notary(permissiveTLS(t, "ben"))
	proof := notary(permissiveTLS(t, "ann")).Sign(stop)
	signer, ok := ben.Signer(stop, proof)
	require.True(t, ok)
	require.Equal(t, "ann", signer.Name)

	stolen := permissiveTLS(t, "eva") // the certificate of ann, without its key
	stolen.Certificate = func() (*tls.Certificate, error) {
		own := certificate(t, "ann")
		own.PrivateKey = certificate(t, "eva").PrivateKey
		return own, nil
	}
	for _, wrong := range [][]byte{nil, proof[:len(proof)-1], ben.Sign([]byte("go")), notary(stolen).Sign(stop)} {
		_, ok = ben.Signer(stop, wrong)
		require.False(t, ok)
	}
	_, ok = notary(refusing).Signer(stop, proof)
	require.False(t, ok)
	require.Nil(t, notary(nil).Sign(stop))
}
