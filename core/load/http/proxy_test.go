package http

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/targets"
	"github.com/windtunnel/windtunnel/core/stats"
)

// forwarding starts a proxy that accepts only the user ann with the password s. It records its requests in seen.
func forwarding(t *testing.T, seen *[]string) *httptest.Server {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*seen = append(*seen, r.Method+" "+r.RequestURI)
		if r.Header.Get("Proxy-Authorization") != "Basic YW5uOnM=" { // ann:s
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if r.Method != http.MethodConnect {
			answer, err := http.Get(r.RequestURI) //nolint:gosec // of this test
			if err != nil {
				t.Error(err)
				return
			}
			defer answer.Body.Close()
			w.WriteHeader(answer.StatusCode)
			return
		}
		target, err := net.Dial("tcp", r.RequestURI)
		if err != nil {
			t.Error(err)
			return
		}
		client, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		_, _ = client.Write([]byte("HTTP/1.1 200 OK\r\nVia: a\r\n\r\n"))
		go func() { _, _ = io.Copy(target, buffered) }()
		_, _ = io.Copy(client, target)
		client.Close()
		target.Close()
	}))
	t.Cleanup(s.Close)
	return s
}

func TestRequestsGoThroughAProxy(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "" {
			t.Error("the target gets the password of the proxy")
		}
		w.WriteHeader(http.StatusTeapot)
	})
	plain, secure := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	secure.EnableHTTP2 = true
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	for _, server := range []*httptest.Server{plain, secure} {
		var seen []string
		p := forwarding(t, &seen)
		send := func(user string) load.Sample {
			return clientFor(t, server.URL+"/a?b=c", func(target *load.Target) {
				target.Insecure, target.Proxy = true, "http://"+user+"@"+p.Listener.Addr().String()
				require.NoError(t, target.Validate())
			}).exchange()
		}
		require.EqualValues(t, http.StatusTeapot, send("ann:s").Status)
		refused := send("ann:x")
		require.Equal(t, stats.Failed, refused.Outcome)
		want := "GET " + plain.URL + "/a?b=c"
		if server == secure {
			want = "CONNECT " + secure.Listener.Addr().String()
			require.Equal(t, causeProxy, refused.Cause)
		}
		require.Equal(t, []string{want, want}, seen)
		for _, version := range []load.HTTPVersion{load.HTTP1, load.HTTPAuto} {
			byHeader := clientFor(t, server.URL, func(target *load.Target) {
				target.Insecure, target.Proxy, target.Version = true, p.URL, version
				target.Headers = []load.Header{{Name: "proxy-authorization", Value: "Basic YW5uOnM="}}
			})
			require.EqualValues(t, http.StatusTeapot, byHeader.exchange().Status)
		}
	}
}

// A proxy does not bypass the operator's list of allowed targets: nothing is sent, not even to the proxy.
func TestAProxyLeadsToAllowedTargetsOnly(t *testing.T) {
	var seen []string
	p := forwarding(t, &seen)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	rules, err := targets.Parse([]string{"127.0.0.2"})
	require.NoError(t, err)
	s := clientFor(t, server.URL, func(target *load.Target) { target.Proxy = p.URL })
	s.client.config.Targets, s.client.Dial = &rules, func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("it should not connect")
	}
	require.Equal(t, causeNotAllowed, s.exchange().Cause)
}

// One fake server acts as both proxy and target: its response to CONNECT is followed by the target's response on the
// same connection.
func TestAny2xxResponseToConnectOpensATunnel(t *testing.T) {
	for head, opens := range map[string]bool{
		"HTTP/1.1 204 No Content": true,
		"HTTP/1.0 200":            true,
		"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked":  true,
		"HTTP/1.1 200 OK\r\nContent-Length: 3":           true,
		"HTTP/1.1 200 OK\r\nContent-Length: none":        true,
		"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK":   true,
		"HTTP/1.1 403 Forbidden\r\nContent-Length: 1000": false,
		"SSH-2.0": false,
	} {
		address := serveRaw(t, func(conn net.Conn, from *bufio.Reader) {
			readRequest(from)
			_, _ = io.WriteString(conn, head+"\r\n\r\ntarget")
		})
		conn, err := net.Dial("tcp", strings.TrimPrefix(address, "http://"))
		require.NoError(t, err)
		err = originKey{address: "127.0.0.1:1"}.openTunnel(t.Context(), conn)
		rest, _ := io.ReadAll(conn)
		conn.Close()
		if !opens {
			require.Equal(t, causeProxy, connectCause(err), head)
			continue
		}
		require.NoError(t, err, head)
		require.Equal(t, "target", string(rest), head)
	}
}
