package http

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// failing returns an engine whose connections fail with err; nothing is looked up or connected to.
func failing(t *testing.T, err error) *Engine {
	e := engine(t)
	e.dial = func(context.Context, string, string) (net.Conn, error) { return nil, err }
	return e
}

func dialError(err error) error { return &net.OpError{Op: "dial", Net: "tcp", Err: err} }

// Each error of a dial is recorded with a named cause: as failed, or as not sent if the load generator lacks resources.
func TestWhyThereIsNoConnection(t *testing.T) {
	call := func(errno syscall.Errno) error { return dialError(os.NewSyscallError("connect", errno)) }
	for _, c := range []struct {
		err     error
		outcome stats.Outcome
		cause   string
	}{
		{call(syscall.ECONNREFUSED), stats.Failed, "connection refused"},
		{call(syscall.ECONNRESET), stats.Failed, "connection reset"},
		{call(syscall.EHOSTUNREACH), stats.Failed, "no route to the target"},
		{call(syscall.ENETUNREACH), stats.Failed, "no route to the target"},
		{call(syscall.ETIMEDOUT), stats.Failed, "timeout connecting"},
		{call(syscall.EACCES), stats.Failed, "connecting failed"},
		{dialError(context.DeadlineExceeded), stats.Failed, "timeout connecting"},
		{dialError(&net.DNSError{Err: "no such host", Name: "nobody.test", IsNotFound: true}), stats.Failed,
			"no such host"},
		{dialError(&net.DNSError{Err: "server misbehaving", Name: "t.test"}), stats.Failed, "DNS lookup failed"},
		{dialError(os.NewSyscallError("socket", syscall.EMFILE)), stats.NotSent,
			"too many open files on the load generator"},
		{dialError(os.NewSyscallError("socket", syscall.ENFILE)), stats.NotSent,
			"too many open files on the load generator"},
		{dialError(&net.DNSError{Err: "dial udp 192.0.2.1:53: socket: too many open files", Name: "t.test"}),
			stats.NotSent, "too many open files on the load generator"},
		{call(syscall.EADDRNOTAVAIL), stats.NotSent, "no free port on the load generator"},
		{dialError(os.NewSyscallError("socket", syscall.ENOBUFS)), stats.NotSent,
			"no memory for connections on the load generator"},
		{dialError(os.NewSyscallError("socket", syscall.ENOMEM)), stats.NotSent,
			"no memory for connections on the load generator"},
	} {
		b := &callRecorder{}
		require.NoError(t, failing(t, c.err).Run(t.Context(), newRealTimeHost(),
			assignment("http://t.test/?token=secret", 1000, 5*time.Millisecond), b))
		sum := tallyOf(b)
		require.Equal(t, stats.Causes{{
			Outcome: c.outcome, Name: c.cause, Count: 5, Example: c.err.Error(),
		}}, sum.Causes)
		require.Zero(t, sum.Causes.Missing(sum.Counts))
		if c.outcome == stats.NotSent {
			require.Equal(t, stats.Counts{NoResources: 5}, sum.Counts)
		} else {
			require.Equal(t, stats.Counts{Failed: 5, Started: 5}, sum.Counts)
		}
	}
}

// certificateFor returns a self-signed server certificate.
func certificateFor(t *testing.T, ip string, until time.Time) (tls.Certificate, []byte) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, IsCA: true,
		NotBefore: until.Add(-time.Hour), NotAfter: until, IPAddresses: []net.IP{net.ParseIP(ip)},
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, authority
}

func TestTLSErrorsAreClassifiedByCause(t *testing.T) {
	later, before := time.Now().Add(30*time.Minute), time.Now().Add(-time.Minute)
	for cause, c := range map[string]struct {
		ip        string
		until     time.Time
		trusted   bool
		configure func(*tls.Config)
	}{
		"certificate signed by unknown authority": {"127.0.0.1", later, false, nil},
		"certificate is for another host":         {"127.0.0.2", later, true, nil},
		"certificate expired or not yet valid":    {"127.0.0.1", before, true, nil},
		"status 200":                              {"127.0.0.1", later, true, nil},
		"TLS handshake failed": {"127.0.0.1", later, true, func(c *tls.Config) {
			c.ClientAuth = tls.RequireAnyClientCert
		}},
	} {
		t.Run(cause, func(t *testing.T) {
			certificate, authority := certificateFor(t, c.ip, c.until)
			config := &tls.Config{Certificates: []tls.Certificate{certificate}}
			if c.configure != nil {
				c.configure(config)
			}
			l, err := tls.Listen("tcp", "127.0.0.1:0", config)
			require.NoError(t, err)
			accept(t, l, func(conn net.Conn) {
				for requests := bufio.NewReader(conn); readRequest(requests) != nil; {
					_, _ = io.WriteString(conn, okAnswer)
				}
			})
			a := assignment("https://"+l.Addr().String(), 1000, 5*time.Millisecond)
			if c.trusted {
				a.Target.CA = authority
			}
			b := &callRecorder{}
			require.NoError(t, run(t, t.Context(), a, b))
			require.Equal(t, map[string]uint64{cause: 5}, causes(b))
			require.Zero(t, b.outcomes()[stats.Unknown])
		})
	}
}

func TestIncompleteAndMalformedResponsesAreClassifiedByCause(t *testing.T) {
	secret := "token=secret"
	for _, c := range []struct {
		answer  string
		hangUp  bool
		outcome stats.Outcome
		cause   string
	}{
		{"", true, stats.Unknown, causeClosed},
		{"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n", true, stats.Unknown, causeCutOff},
		{"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", true, stats.Unknown, causeCutOff},
		{"HTTP/1.1 500 No\r\nContent-Length: 9\r\n\r\nhalf", true, stats.Failed, "status 500"},
		{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n", true, stats.Unknown, causeCutOff},
		{"-ERR " + secret + "\r\n", false, stats.Failed, causeMalformed},
		{"HTTP/1.1 200 OK\r\n" + secret + "\r\n\r\n", false, stats.Failed, causeMalformed},
		{"HTTP/1.1 200 OK\r\nX: " + strings.Repeat("x", maxHeader), false, stats.Failed, causeMalformed},
		{"HTTP/1.1 200 OK\r\n\r\nuntil the end", true, stats.OK, "status 200"},
		{"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n", false,
			stats.OK, "status 204"},
		{"HTTP/1.1 100 Continue\r\n\r\n" + okAnswer, false, stats.OK, "status 200"},
		{"HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nContent-Length: 0\r\n\r\n", false, stats.OK, "status 200"},
	} {
		url := serveRaw(t, func(conn net.Conn, requests *bufio.Reader) {
			for readRequest(requests) != nil {
				_, _ = io.WriteString(conn, c.answer)
				if c.hangUp {
					return
				}
			}
		})
		b := &callRecorder{}
		require.NoError(t, run(t, t.Context(), assignment(url+"/?"+secret, 1000, 3*time.Millisecond), b))
		require.Equal(t, map[string]uint64{c.cause: 3}, causes(b), "%.60q", c.answer)
		require.Equal(t, 3, b.outcomes()[c.outcome], "%.60q", c.answer)
		for _, x := range tallyOf(b).Causes {
			require.NotContains(t, x.Example, "secret")
		}
	}
}

func TestATruncatedHTTP2ResponseIsUnknown(t *testing.T) {
	for name, end := range map[string]func(c *h2Conn, stream uint32){
		"stream reset": func(c *h2Conn, stream uint32) { _ = c.WriteRSTStream(stream, http2.ErrCodeInternal) },
		"connection closed after GOAWAY": func(c *h2Conn, stream uint32) {
			_ = c.WriteGoAway(stream, http2.ErrCodeNo, []byte("secret"))
			c.Conn.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := serveHTTP2(t, func(c *h2Conn, stream uint32) bool {
				c.writeStatus(stream, false)
				end(c, stream)
				return false
			})
			a := h2Assignment(s.url, 1000, 10*time.Millisecond)
			a.MaxInFlight = 1
			b := &callRecorder{}
			require.NoError(t, run(t, t.Context(), a, b))
			require.Equal(t, map[string]uint64{causeCutOff: uint64(b.releasedCount)}, causes(b))
			require.Equal(t, b.releasedCount, b.outcomes()[stats.Unknown])
		})
	}
}

func TestATimeoutBeforeAnythingWasWrittenIsAConnectTimeout(t *testing.T) {
	url := serveRaw(t, func(conn net.Conn, _ *bufio.Reader) { _, _ = io.Copy(io.Discard, conn) })
	s := testClient(t, url)
	c, f := s.origin.connect(time.Now().Add(time.Minute), new(load.Sample))
	require.Nil(t, f)
	_, f = c.send(s.request, time.Now().Add(-time.Second), &Answer{})
	c.release(false, new(load.Sample))
	require.Equal(t, causeConnectTime, f.cause)
	require.Equal(t, stats.Failed, f.outcome)
}

func TestARequestThatIsStoppedBeforeItIsSentIsCancelled(t *testing.T) {
	e := engine(t)
	ctx, cancel := context.WithCancel(t.Context())
	e.dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
		cancel()
		<-ctx.Done()
		return nil, dialError(errors.New("operation was canceled"))
	}
	b := &callRecorder{}
	require.ErrorIs(t, e.Run(ctx, newRealTimeHost(), assignment("http://t.test/", 1, time.Hour), b), context.Canceled)
	require.Equal(t, stats.Counts{NotSent: [stats.Reasons]uint64{stats.Cancelled: 1}}, tallyOf(b).Counts)
}
