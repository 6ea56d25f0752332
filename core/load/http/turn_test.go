package http

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
)

// The server allows one HTTP/2 stream. After a request has timed out, its stream becomes usable only a moment later.
// The next request waits for that stream, and must get it although no other request is left whose end could wake it.
func TestARequestGetsTheStreamOfAnAbandonedRequest(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/stalled" {
			<-r.Context().Done()
		}
	}))
	server.EnableHTTP2 = true
	server.Config.HTTP2 = &http.HTTP2Config{MaxConcurrentStreams: 1}
	server.StartTLS()
	defer server.Close()
	to := func(path string, timeout time.Duration) *requestRepeater {
		return clientFor(t, server.URL+path, func(target *load.Target) {
			target.Insecure, target.Connections, target.Timeout = true, 1, timeout
		})
	}
	stalled, next := to("/stalled", shortTimeout), to("/", 20*time.Second)
	next.client = stalled.client
	require.Equal(t, load.Sample{Status: 200}, next.exchange(), "connecting may take longer than the short timeout")
	for range 2 {
		require.Equal(t, load.CauseTimeout, stalled.exchange().Cause)
		require.Equal(t, load.Sample{Status: 200}, next.exchange())
	}
}
