package http

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// accept calls handle for every connection to a listener until the test ends.
func accept(t *testing.T, l net.Listener, handle func(net.Conn)) {
	var (
		all  sync.WaitGroup
		mu   sync.Mutex
		open []net.Conn
		over bool
	)
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open = append(open, conn)
			if over {
				conn.Close()
			}
			mu.Unlock()
			all.Go(func() {
				defer conn.Close()
				handle(conn)
			})
		}
	})
	t.Cleanup(func() {
		l.Close()
		mu.Lock()
		over = true
		for _, conn := range open {
			conn.Close()
		}
		mu.Unlock()
		all.Wait()
	})
}

// serveRaw calls handle for every connection, and returns the server's URL.
func serveRaw(t *testing.T, handle func(conn net.Conn, requests *bufio.Reader)) (url string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	accept(t, l, func(conn net.Conn) { handle(conn, bufio.NewReader(conn)) })
	return "http://" + l.Addr().String()
}

// readRequest reads a request with its body; it returns nil if there is none.
func readRequest(from *bufio.Reader) *http.Request {
	r, err := http.ReadRequest(from)
	if err != nil {
		return nil
	}
	if _, err := io.Copy(io.Discard, r.Body); err != nil {
		return nil
	}
	return r
}

const okAnswer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"

// h2Server is an HTTP/2 server whose behavior a test sets.
type h2Server struct {
	url         string
	connections atomic.Int64
	received    atomic.Int64 // requests
	// do is called for each request, in order of arrival on a connection. If it returns true, the server responds with
	// 200.
	do func(c *h2Conn, stream uint32) bool
}

// h2Conn is the server's side of a connection.
type h2Conn struct {
	*http2.Framer
	net.Conn
	number int64 // the number of the connection, from 1
}

func serveHTTP2(t *testing.T, do func(c *h2Conn, stream uint32) bool) *h2Server {
	certified := httptest.NewUnstartedServer(nil) // for its certificate
	certified.StartTLS()
	config := certified.TLS.Clone()
	certified.Close()
	config.NextProtos = []string{"h2"}
	l, err := tls.Listen("tcp", "127.0.0.1:0", config)
	require.NoError(t, err)
	s := &h2Server{url: "https://" + l.Addr().String(), do: do}
	accept(t, l, s.serve)
	return s
}

func (s *h2Server) serve(conn net.Conn) {
	preface := make([]byte, len(http2.ClientPreface))
	if _, err := io.ReadFull(conn, preface); err != nil {
		return
	}
	c := &h2Conn{Framer: http2.NewFramer(conn, conn), Conn: conn, number: s.connections.Add(1)}
	_ = c.WriteSettings()
	for {
		frame, err := c.ReadFrame()
		if err != nil {
			return
		}
		switch frame := frame.(type) {
		case *http2.SettingsFrame:
			if !frame.IsAck() {
				_ = c.WriteSettingsAck()
			}
		case *http2.PingFrame:
			_ = c.WritePing(true, frame.Data)
		case *http2.HeadersFrame:
			s.received.Add(1)
			if s.do(c, frame.StreamID) {
				c.answer(frame.StreamID)
			}
		}
	}
}

// answer responds to a request with 200 and no body.
func (c *h2Conn) answer(stream uint32) { c.writeStatus(stream, true) }

// writeStatus begins a response with 200; last ends it without a body.
func (c *h2Conn) writeStatus(stream uint32, last bool) {
	var block headerBlock
	encoder := hpack.NewEncoder(&block)
	_ = encoder.WriteField(hpack.HeaderField{Name: ":status", Value: "200"})
	_ = c.WriteHeaders(http2.HeadersFrameParam{
		StreamID: stream, BlockFragment: block, EndStream: last, EndHeaders: true,
	})
}

type headerBlock []byte

func (b *headerBlock) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	return len(p), nil
}
