package http

import (
	"bufio"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

// listen responds to one request with 204, and sends the request's bytes to the channel requests.
func listen(t *testing.T) (url string, requests <-chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	bytes := make(chan string, 1)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		var text strings.Builder
		r, err := http.ReadRequest(bufio.NewReader(io.TeeReader(conn, &text)))
		if err != nil {
			return
		}
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			return
		}
		fmt.Fprint(conn, "HTTP/1.1 204 No Content\r\n\r\n")
		bytes <- text.String()
	}()
	t.Cleanup(func() {
		l.Close()
		<-ended
	})
	return "http://" + l.Addr().String(), bytes
}

// In these tests, a callRecorder records the samples of a run. Its method outcomes counts the requests that were ok,
// failed, unknown, not sent and interrupted, in this order. assignment takes a URL, a rate per second and a duration.
func TestRequestHasNoExtraHeaders(t *testing.T) {
	for _, c := range []struct {
		name   string
		target load.Target
		want   string // after the request line and Host
	}{
		{"GET", load.Target{Method: "GET"}, ""},
		{"headers", load.Target{Method: "GET", Headers: []load.Header{
			{Name: "b3", Value: "0"}, {Name: "user-agent", Value: "mine"}, {Name: "X-A", Value: "1"},
			{Name: "a", Value: ""}, {Name: "x-a", Value: "2"},
		}}, "b3: 0\r\nuser-agent: mine\r\nX-A: 1\r\na: \r\nx-a: 2\r\n"},
		{"body", load.Target{Method: "POST", Body: []byte("hello")}, "Content-Length: 5\r\n"},
		{"GET with body", load.Target{Method: "GET", Body: []byte("hello")}, "Content-Length: 5\r\n"},
		{"empty POST", load.Target{Method: "POST"}, "Content-Length: 0\r\n"},
		{"keyed", load.Target{Method: "PUT", Headers: []load.Header{{Name: "Idempotency-Key", Value: "k"}}},
			"Content-Length: 0\r\nIdempotency-Key: k\r\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			url, requests := listen(t)
			a := assignment(url, 1, time.Second)
			c.target.URL, c.target.Timeout = url+"/a?b=c", time.Minute
			a.Target = c.target
			b := &callRecorder{}
			require.NoError(t, run(t, t.Context(), a, b))
			require.Equal(t, [5]int{1, 0, 0}, b.outcomes())
			require.Equal(t, 204, b.samples[0].Status)
			want := c.target.Method + " /a?b=c HTTP/1.1\r\n" +
				"Host: " + strings.TrimPrefix(url, "http://") + "\r\n" + c.want + "\r\n" +
				string(c.target.Body)
			require.Equal(t, want, <-requests)
		})
	}
}

func TestHostHeaderReplacesTheHost(t *testing.T) {
	url, requests := listen(t)
	a := assignment(url, 1, time.Second)
	a.Target.Headers = []load.Header{{Name: "Host", Value: "shop.example"}}
	require.NoError(t, run(t, t.Context(), a, &callRecorder{}))
	require.Contains(t, <-requests, "\r\nHost: shop.example\r\n")
}

func TestARedirectIsAnOrdinaryResponse(t *testing.T) {
	url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "/elsewhere", http.StatusFound)
	})
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), assignment(url, 1000, 20*time.Millisecond), b))
	require.Equal(t, [5]int{20, 0, 0}, b.outcomes())
	require.EqualValues(t, 20, received.Load())
	require.Equal(t, 302, b.samples[0].Status)
}

func TestResponseIsReadOnlyUpToTheSizeLimit(t *testing.T) {
	url, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		for r.Context().Err() == nil { // an endless body
			if _, err := w.Write(make([]byte, 1000)); err != nil {
				return
			}
		}
	})
	e, err := New(Config{MaxAnswer: 1 << 20})
	require.NoError(t, err)
	b := &callRecorder{}
	require.NoError(t, e.Run(t.Context(), newRealTimeHost(), assignment(url, 1000, 3*time.Millisecond), b))
	require.Equal(t, [5]int{3, 0, 0}, b.outcomes())
}

func TestTruncatedResponseIsUnknownUnlessItsStatusFails(t *testing.T) {
	for status, want := range map[int][5]int{200: {0, 0, 5}, 500: {0, 5, 0}} {
		url, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "half")
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		})
		b := &callRecorder{}
		require.NoError(t, run(t, t.Context(), assignment(url, 1000, 5*time.Millisecond), b))
		require.Equal(t, want, b.outcomes())
		require.Equal(t, status, b.samples[0].Status)

		a := assignment(url, 1000, 5*time.Millisecond)
		a.Target.Checks = []load.Check{{Want: "500-599"}}
		want = map[int][5]int{200: {0, 0, 5}, 500: {0, 0, 5}}[status]
		b = &callRecorder{}
		require.NoError(t, run(t, t.Context(), a, b))
		require.Equal(t, want, b.outcomes(), "a truncated response is unknown even if its status is accepted")
	}
}

func TestCertificatesAreTrustedAsConfigured(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	for name, c := range map[string]struct {
		edit func(*load.Target)
		want stats.Outcome
	}{
		"by default":     {func(*load.Target) {}, stats.Failed},
		"with insecure":  {func(g *load.Target) { g.Insecure = true }, stats.OK},
		"with authority": {func(g *load.Target) { g.CA = authority }, stats.OK},
	} {
		t.Run(name, func(t *testing.T) {
			a := assignment(server.URL, 1000, 5*time.Millisecond)
			c.edit(&a.Target)
			b := &callRecorder{}
			require.NoError(t, run(t, t.Context(), a, b))
			require.Equal(t, 5, b.outcomes()[c.want])
		})
	}
}

func TestHTTP2CarriesTheSameRequests(t *testing.T) {
	var received, h2 atomic.Int64
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		_, err := io.Copy(io.Discard, r.Body)
		if err == nil && r.ProtoMajor == 2 {
			h2.Add(1)
		}
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	e := engine(t)
	a := assignment(server.URL, 1000, 100*time.Millisecond)
	a.Target.Method, a.Target.Body, a.Target.Insecure = "POST", []byte("hello"), true
	b := &callRecorder{}
	require.NoError(t, e.Run(t.Context(), newRealTimeHost(), a, b))
	require.Equal(t, [5]int{100, 0, 0}, b.outcomes())
	require.EqualValues(t, 100, received.Load())
	require.EqualValues(t, 100, h2.Load())

	a.Target.Method, a.Target.Body = "GET", nil
	b = &callRecorder{}
	require.NoError(t, e.Run(t.Context(), newRealTimeHost(), a, b))
	require.Equal(t, 100, b.outcomes()[stats.OK])
	require.EqualValues(t, 200, received.Load())
	require.EqualValues(t, 200, h2.Load())
}

// A target that refuses a long body responds at once, and may stop reading.
func TestAnEarlyResponseToALongBodyIsAccepted(t *testing.T) {
	url := serveRaw(t, func(conn net.Conn, requests *bufio.Reader) {
		if _, err := http.ReadRequest(requests); err == nil {
			fmt.Fprint(conn, "HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
			_, _ = requests.Peek(requests.Size() + 1) // until the client closes the connection
			<-t.Context().Done()
		}
	})
	a := assignment(url, 1000, 3*time.Millisecond)
	a.Target.Method, a.Target.Body = "POST", make([]byte, load.MaxBody)
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), a, b))
	require.Equal(t, map[string]uint64{"status 413": 3}, causes(b))
}

func TestLongBodiesArriveWhole(t *testing.T) {
	for _, size := range []int{writtenAtOnce - 200, writtenAtOnce, load.MaxBody} {
		url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if n, _ := io.Copy(io.Discard, r.Body); n != int64(size) {
				w.WriteHeader(http.StatusBadRequest)
			}
		})
		a := assignment(url, 1000, 20*time.Millisecond)
		a.MaxInFlight = 2
		a.Target.Method, a.Target.Body = "POST", make([]byte, size)
		b := &callRecorder{}
		require.NoError(t, run(t, t.Context(), a, b))
		require.Equal(t, map[string]uint64{"status 200": uint64(b.releasedCount)}, causes(b))
		require.EqualValues(t, b.releasedCount, received.Load())
	}
}

func TestHostsAreSentAsServersExpectThem(t *testing.T) {
	for typed, want := range map[string][2]string{ // address and Host header
		"http://h.test/":            {"h.test:80", "h.test"},
		"https://h.test/":           {"h.test:443", "h.test"},
		"http://h.test:81/":         {"h.test:81", "h.test:81"},
		"http://my_service:81/":     {"my_service:81", "my_service:81"},
		"http://b\u00fccher.test/":  {"xn--bcher-kva.test:80", "xn--bcher-kva.test"},
		"http://[::1]/":             {"[::1]:80", "[::1]"},
		"http://[fe80::1%25lo]:81/": {"[fe80::1%lo]:81", "[fe80::1]:81"},
	} {
		r, err := NewRequest(load.Target{Method: "GET", URL: typed})
		require.NoError(t, err, typed)
		require.Equal(t, want[0], r.address)
		require.Contains(t, string(r.text), "\r\nHost: "+want[1]+"\r\n")
	}
	_, err := NewRequest(load.Target{Method: "GET", URL: "http://\u2160\u2024.test/"})
	require.Error(t, err)
}
