package http

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// cannedResponse is the canned response that a fake target sends to each request.
type cannedResponse struct {
	text   string
	method string      // the request's method; empty: GET
	ends   bool        // the target then closes the connection
	want   load.Sample // the expected outcome
	reused bool        // the connection is used again
}

// cannedResponses returns HTTP/1.1 responses (RFC 9112), valid and malformed. The client reads a body to its end only
// if it has at most 99 bytes.
func cannedResponses() []cannedResponse {
	const line = "HTTP/1.1 200 OK\r\n"
	long := func(n int) string { return strings.Repeat("a", n) }
	good, malformed := load.Sample{Status: 200}, load.Sample{Outcome: stats.Failed, Cause: causeMalformed}
	return []cannedResponse{
		{text: okAnswer, want: good, reused: true},
		{text: line + "Content-Encoding: gzip\r\nSet-Cookie: a=b\r\nContent-Length: 2\r\n\r\nok",
			want: good, reused: true},
		{text: line + "Content-Length: 2\r\nContent-Length: 2\r\n\r\nok", want: good, reused: true},
		{text: line + "Content-Length: 2\r\nContent-Length: 1\r\n\r\nok", want: malformed},
		{text: line + "Content-Length: -0\r\n\r\n", want: malformed},
		{text: line + "Content-Length: 99\r\n\r\n" + long(99), want: good, reused: true},
		{text: line + "Content-Length: 100\r\n\r\n" + long(100), want: good},
		{text: line + "Content-Length: 9\r\n\r\nok", ends: true,
			want: load.Sample{Status: 200, Outcome: stats.Unknown, Cause: causeCutOff}},
		{text: line + "Content-Length: 9\r\n\r\nok",
			want: load.Sample{Status: 200, Outcome: stats.Unknown, Cause: load.CauseTimeout}},
		{text: line + "\r\nuntil the end", ends: true, want: good},
		{text: line + "Transfer-Encoding: chunked\r\nTrailer: Sum\r\n\r\n2;x=\"y\"\r\nok\r\n0\r\nSum: 1\r\n\r\n",
			want: good, reused: true},
		{text: line + "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
			want: good, reused: true},
		{text: line + "X: a\r\n folded\r\nContent-Length: 2\r\n\r\nok", want: good, reused: true},
		{text: line + "X: " + long(10_000) + "\r\nContent-Length: 2\r\n\r\nok", want: good, reused: true},
		{text: line + "X: " + long(maxHeader) + "\r\nContent-Length: 2\r\n\r\nok", want: malformed},
		{text: line + "Connection: close\r\nContent-Length: 2\r\n\r\nok", want: good},
		{text: line + "Connection: keep-alive, close\r\nContent-Length: 2\r\n\r\nok", want: good},
		{text: "HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nok", want: good},
		{text: "HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nContent-Length: 2\r\n\r\nok", want: good, reused: true},
		{text: "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + okAnswer,
			want: good, reused: true},
		{text: "HTTP/1.1 101 Switching Protocols\r\n\r\n", want: load.Sample{Status: 101}},
		{text: "HTTP/1.1 204 No Content\r\n\r\n", want: load.Sample{Status: 204}, reused: true},
		{text: "HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n", want: load.Sample{Status: 302}, reused: true},
		{text: "HTTP/1.1 304 Not Modified\r\nContent-Length: 5\r\n\r\n", want: load.Sample{Status: 304}, reused: true},
		{text: line + "Content-Length: 5\r\n\r\n", method: http.MethodHead, want: good, reused: true},
		{text: "HTTP/1.1 500\r\nContent-Length: 0\r\n\r\n",
			want: load.Sample{Status: 500, Outcome: stats.Failed}, reused: true},
		{text: "HTTP/1.1 503 Busy\r\nContent-Length: 9\r\n\r\nno", ends: true,
			want: load.Sample{Status: 503, Outcome: stats.Failed}},
		{text: okAnswer + "more", want: good},
		{text: okAnswer + okAnswer, want: good},
		{text: "SSH-2.0-Other\r\n", want: malformed},
		{ends: true, want: load.Sample{Outcome: stats.Unknown, Cause: causeClosed}},
		{want: load.Sample{Outcome: stats.Unknown, Cause: load.CauseTimeout}},
	}
}

// dial connects to a fake target that writes the response in parts of the given size. It works in virtual time.
func (p cannedResponse) dial(size int) dialer {
	return func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			for requests := bufio.NewReader(far); readRequest(requests) != nil; {
				p.writeTo(far, size)
				if p.ends {
					return
				}
			}
		}()
		return near, nil
	}
}

func (p cannedResponse) writeTo(conn net.Conn, size int) {
	for rest := p.text; rest != ""; rest = rest[min(size, len(rest)):] {
		if _, err := io.WriteString(conn, rest[:min(size, len(rest))]); err != nil {
			return
		}
	}
}

// measure returns the samples of three requests whose responses arrive in parts of the given size.
func (p cannedResponse) measure(t *testing.T, size int, statusOnly bool) (samples []load.Sample) {
	target := assignment("http://127.0.0.1/", 1, time.Second).Target
	target.MaxAnswer = 100
	if p.method != "" {
		target.Method = p.method
	}
	request, err := NewRequest(target)
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		c := newClient(t.Context(), newRealTimeHost(), Config{MaxAnswer: 1 << 20, MaxIdle: 1}, p.dial(size))
		defer c.Close()
		for range 3 {
			samples = append(samples, c.Do(Call{Request: request, StatusOnly: statusOnly}).Sample)
		}
	})
	return samples
}

// Plain responses take a fast path if only the status is needed. Neither the fast path nor the parts in which a
// response arrives change what is measured.
func TestResponsesMeanTheSameHoweverTheyAreRead(t *testing.T) {
	for _, p := range cannedResponses() {
		shown := p.text[:min(len(p.text), 200)]
		for _, size := range []int{len(p.text)/50 + 1, len(p.text)/2 + 1, len(p.text) + 1} {
			full, brief := p.measure(t, size, false), p.measure(t, size, true)
			require.Equal(t, full, brief, "%q in parts of %d", shown, size)
			first := withoutTraffic(full[0])
			first.Planned, first.Sent, first.End, first.Err = 0, 0, 0, nil
			require.Equal(t, p.want, first, "%q in parts of %d", shown, size)
			if size > len(p.text) {
				require.Equal(t, p.reused, full[1].Reused == 1, "%q", shown)
			}
		}
	}
}

// A body that is longer than its Content-Length does not become the response to the next request.
func TestBytesBeyondTheContentLengthAreNotTheNextResponse(t *testing.T) {
	url := serveRaw(t, func(conn net.Conn, requests *bufio.Reader) {
		for readRequest(requests) != nil {
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n"+strings.Repeat("a", 9001))
		}
	})
	s := testClient(t, url)
	for range 3 {
		require.Equal(t, load.Sample{Status: 200}, s.exchange()) // sends one request
	}
}
