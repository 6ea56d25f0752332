package http

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/stats"
)

// serveCounted returns a server's URL, and how many connections it has accepted.
func serveCounted(t *testing.T) (url string, connections *atomic.Int64) {
	connections = new(atomic.Int64)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL, connections
}

// onlyTargets returns a configuration that allows only the listed hosts and networks. An empty list allows all.
func onlyTargets(t *testing.T, list ...string) Config {
	rules, err := targets.Parse(list)
	require.NoError(t, err)
	return Config{Targets: &rules}
}

func TestNothingIsSentToATargetThatIsNotAllowed(t *testing.T) {
	url, connections := serveCounted(t)
	e, err := New(onlyTargets(t, "::1"))
	require.NoError(t, err)
	b := &callRecorder{}
	var refused *targets.NotAllowedError
	require.ErrorAs(t, e.Run(t.Context(), newRealTimeHost(), assignment(url, 100, 100*time.Millisecond), b), &refused)
	require.Empty(t, b.samples)

	// If a request's host is only known when it is sent, as in a step or a redirect, the request is refused at that
	// time.
	c, err := NewClient(t.Context(), newRealTimeHost(), onlyTargets(t, "::1"))
	require.NoError(t, err)
	defer c.Close()
	r, err := NewRequest(assignment(url, 1, time.Second).Target)
	require.NoError(t, err)
	got := c.Do(Call{Request: r})
	require.Equal(t, stats.Failed, got.Outcome)
	require.Equal(t, causeNotAllowed, got.Cause)
	require.Zero(t, connections.Load())
}

func TestAnAllowedTargetIsReached(t *testing.T) {
	url, connections := serveCounted(t)
	for _, list := range [][]string{nil, {"127.0.0.0/8"}} {
		e, err := New(onlyTargets(t, list...))
		require.NoError(t, err)
		connections.Store(0)
		b := &callRecorder{}
		require.NoError(t, e.Run(t.Context(), newRealTimeHost(), assignment(url, 100, 50*time.Millisecond), b))
		require.Equal(t, [5]int{5}, b.outcomes()) // five requests were OK
		require.Positive(t, connections.Load())
	}
}

func TestAHostNameIsAllowedIfItsAddressesAre(t *testing.T) {
	r, err := NewRequest(assignment("http://localhost:1/", 1, time.Second).Target)
	require.NoError(t, err)
	for allowed, list := range map[bool][]string{true: {"127.0.0.1", "::1"}, false: {"10.0.0.0/8"}} {
		c, err := NewClient(t.Context(), newRealTimeHost(), onlyTargets(t, list...))
		require.NoError(t, err)
		require.Equal(t, allowed, c.CheckTarget(t.Context(), r) == nil)
		c.Close()
	}
}

// The job's rules allow 127.0.0.1 only by the name localhost. The worker's rules allow everything.
func TestAJobsAllowedTargetsApplyToProxiesAndRedirects(t *testing.T) {
	other, connections := serveCounted(t)
	own, _ := serve(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, other, http.StatusFound) })
	own = strings.Replace(own, "127.0.0.1", "localhost", 1)
	for name, target := range map[string]load.Target{
		"url":            {URL: other},
		"proxy":          {URL: own, Proxy: other},
		"behind a proxy": {URL: other, Proxy: own},
		"redirect":       {URL: own, Redirects: 1, RedirectHosts: []string{"127.0.0.1"}},
	} {
		target.Method, target.Timeout, target.Allowed = "GET", time.Minute, []string{"localhost"}
		c, err := NewClientFor(t.Context(), newRealTimeHost(), Config{}, load.Assignment{Target: target})
		require.NoError(t, err)
		r, err := NewRequest(target)
		require.NoError(t, err)
		got := c.Do(Call{Request: r})
		c.Close()
		require.Equal(t, causeNotAllowed, got.Cause, name)
		require.ErrorContains(t, got.Err, "the gate's policy", name)
	}
	require.Zero(t, connections.Load())
}

func TestConnectionsAreSpreadAndADeadAddressIsLogged(t *testing.T) {
	addresses := []string{"127.0.0.1:0"} // nothing can listen there
	for range 2 {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	dial := newSpreadingDialer(nil, func(context.Context, string) ([]string, error) { return addresses, nil }, nil)
	reached := map[string]bool{}
	for i := 0; i < 20 && len(reached) < 2; i++ {
		socket, err := dial(t.Context(), "tcp", "shop:80")
		require.NoError(t, err)
		reached[socket.RemoteAddr().String()] = true
		socket.Close()
	}
	require.Len(t, reached, 2)

	var log strings.Builder
	skipped := logDeadAddresses(func() *slog.Logger { return slog.New(slog.NewTextHandler(&log, nil)) })
	skipped("a:80", syscall.EMFILE)
	skipped("b:80", syscall.ECONNREFUSED)
	skipped("b:80", syscall.ECONNREFUSED)
	require.Regexp(t, `^[^\n]* address=b:80 [^\n]*\n$`, log.String())
}
