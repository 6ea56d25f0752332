package http

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// clientFor returns a client and a request to url, with settings changed by edit.
func clientFor(t *testing.T, url string, edit func(*load.Target)) *requestRepeater {
	s := testClient(t, url)
	target := s.request.target
	edit(&target)
	require.NoError(t, target.Validate())
	r, err := NewRequest(target)
	require.NoError(t, err)
	return &requestRepeater{client: s.client, request: r, origin: s.client.originOf(r)}
}

// shortTimeout is for requests that get no response. On a busy machine, a shorter timeout could end before they are
// written.
const shortTimeout = 300 * time.Millisecond

// A connection can be dropped silently, for example by a load balancer. Requests must not keep using it forever.
func TestASilentHTTP2ConnectionIsReplaced(t *testing.T) {
	s := serveHTTP2(t, func(c *h2Conn, stream uint32) bool {
		if c.number > 1 || stream == 1 {
			return true
		}
		<-t.Context().Done() // reads nothing more, and acknowledges no PING
		return false
	})
	one := clientFor(t, s.url, func(target *load.Target) { target.Insecure = true })
	require.Equal(t, load.Sample{Status: 200}, one.exchange(), "connecting may take longer than the short timeout")
	one.request.target.Timeout = shortTimeout
	require.Equal(t, load.CauseTimeout, one.exchange().Cause)
	one.request.target.Timeout = time.Minute
	require.Equal(t, load.Sample{Status: 200}, one.exchange())
	require.EqualValues(t, 2, s.connections.Load())
	// origin.shared has the HTTP/2 connections. Pretend that the first one has been silent for long.
	one.origin.shared[0].silent.since = time.Now().Add(-2 * maxSilence)
	require.Equal(t, load.Sample{Status: 200}, one.exchange())
	require.Len(t, one.origin.shared, 1, "the silent connection must be closed")
}

func TestASlowHTTP2ConnectionIsKept(t *testing.T) {
	s := serveHTTP2(t, func(_ *h2Conn, stream uint32) bool { return stream != 3 })
	one := clientFor(t, s.url, func(target *load.Target) { target.Insecure = true })
	require.Equal(t, load.Sample{Status: 200}, one.exchange())
	one.request.target.Timeout = shortTimeout
	require.Equal(t, load.CauseTimeout, one.exchange().Cause)
	slow := one.origin.shared[0]
	// silent has the connection's state at the timeout: whether it had been quiet, and the bytes received until then.
	for slow.silent.beforeTimeout && slow.tcp.received.Load() == slow.silent.received {
		runtime.Gosched() // until the PING is acknowledged
	}
	one.request.target.Timeout = time.Minute
	require.Equal(t, load.Sample{Status: 200}, one.exchange())
	require.EqualValues(t, 1, s.connections.Load())
}

// Until a target's settings arrive, HTTP/2 has no limit of requests on a connection, but a target refuses the requests
// that exceed its own limit.
func TestNoMoreRequestsShareAConnectionThanTheTargetAllows(t *testing.T) {
	const allowed = 3
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.EnableHTTP2 = true
	server.Config.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: allowed}
	server.StartTLS()
	defer server.Close()
	one := clientFor(t, server.URL, func(target *load.Target) { target.Insecure = true })
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			for range 5 {
				require.Equal(t, load.Sample{Status: 200}, one.exchange())
			}
		})
	}
	all.Wait()
}

func TestConnectionsAreClosedWithoutTheLock(t *testing.T) {
	url, _ := serve(t, func(http.ResponseWriter, *http.Request) {})
	s := testClient(t, url)
	s.client.config.MaxIdle = 1
	closed := 0
	connect := func() *connection {
		made, f := s.origin.connect(time.Now().Add(time.Minute), new(load.Sample))
		require.Nil(t, f)
		c := made.(*connection)
		c.Conn = &closing{c.Conn, func() {
			require.True(t, s.origin.mu.TryLock(), "closed under the lock")
			s.origin.mu.Unlock()
			closed++
		}}
		return c
	}
	first, second := connect(), connect()
	s.origin.put(first)
	s.origin.put(second)
	require.Equal(t, 1, closed)
	require.Equal(t, []*connection{second}, s.origin.idle)
}

func TestTheConfiguredHTTPVersionIsUsed(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Header().Set("X-Proto", r.Proto) })
	plain, both := httptest.NewUnstartedServer(handler), httptest.NewUnstartedServer(handler)
	plain.Config.Protocols = new(http.Protocols)
	plain.Config.Protocols.SetHTTP1(true)
	plain.Config.Protocols.SetUnencryptedHTTP2(true)
	plain.Start()
	defer plain.Close()
	both.EnableHTTP2 = true
	both.StartTLS()
	defer both.Close()
	// These two servers speak only HTTP/1.
	old, oldTLS := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	defer old.Close()
	oldTLS.Config.ErrorLog = log.New(io.Discard, "", 0)
	oldTLS.StartTLS()
	defer oldTLS.Close()
	for _, c := range []struct {
		url     string
		version load.HTTPVersion
		want    string
		cause   string
	}{
		{plain.URL, load.HTTPAuto, "HTTP/1.1", ""},
		{plain.URL, load.HTTP1, "HTTP/1.1", ""},
		{plain.URL, load.HTTP2, "HTTP/2.0", ""},
		{both.URL, load.HTTPAuto, "HTTP/2.0", ""},
		{both.URL, load.HTTP1, "HTTP/1.1", ""},
		{both.URL, load.HTTP2, "HTTP/2.0", ""},
		{old.URL, load.HTTP2, "", causeNoHTTP2},
		{oldTLS.URL, load.HTTP2, "", causeNoHTTP2},
	} {
		for _, noKeepAlive := range []bool{false, true} {
			one := clientFor(t, c.url, func(target *load.Target) {
				target.Version, target.NoKeepAlive, target.Insecure = c.version, noKeepAlive, true
			})
			for n := range uint32(3) {
				got := one.client.Do(Call{Request: one.request})
				require.Equal(t, c.want, got.Header.Get("X-Proto"), "%+v", c)
				require.Equal(t, c.cause, got.Cause, "%+v", c)
				if c.cause == "" {
					isNew := noKeepAlive || n == 0
					require.Equal(t, isNew, got.Connected == 1, "%+v", c)
					require.Equal(t, isNew, got.Reused == 0, "%+v", c)
				} else {
					require.Equal(t, stats.Failed, got.Outcome)
				}
			}
		}
	}
}
