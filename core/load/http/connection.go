package http

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

const (
	// maxHeader bounds the header of a response, in bytes.
	maxHeader = 1 << 20
	// writtenAtOnce is the maximum size of a request that is written completely before its response is read: a socket
	// accepts that much without waiting for the target.
	writtenAtOnce = 32 << 10

	unlimited = math.MaxInt64
)

// connection is an HTTP/1.1 connection, which carries one request at a time, or an HTTP/2 connection that requests
// share.
type connection struct {
	net.Conn      // the TCP connection, or TLS over it
	tcp           *counting
	origin        *origin       // the server's scheme and address, with its pool of connections
	http2         *shared       // the state that requests share with HTTP/2; nil with HTTP/1.1
	reader        *bufio.Reader // borrowed from the pool readers while a response is read
	readable      func()        // waits until there is something to read, if the system can do so without a buffer
	writtenBefore uint64        // the bytes written before the present request
	allowed       int64         // how many bytes may still be read
	writing       chan error    // receives the result of writing a long request; nil if none is being written
	isLastRequest bool          // the connection cannot carry another request
	idleSince     time.Time     // when the connection became idle
	idleFor       time.Duration // idle time before the current request; 0 for a new connection
}

// counting counts the bytes of a TCP connection, below TLS.
type counting struct {
	net.Conn
	written, received atomic.Uint64
	reported          struct{ written, received uint64 }
}

func (c *counting) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.written.Add(uint64(n))
	return n, err
}

func (c *counting) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received.Add(uint64(n))
	return n, err
}

// addBytesTo adds the bytes since the last report to a sample. Only one goroutine may call it at a time.
func (c *counting) addBytesTo(to *load.Sample) {
	written, received := c.written.Load(), c.received.Load()
	to.BytesSent += written - c.reported.written
	to.BytesReceived += received - c.reported.received
	c.reported.written, c.reported.received = written, received
}

func newConnection(o *origin, tcp *counting) *connection {
	c := &connection{Conn: tcp, tcp: tcp, origin: o}
	c.readable = waitReadable(tcp.Conn)
	return c
}

// readerSize is the size of a reader's buffer, in bytes.
const readerSize = 4 << 10

// readers pools the read buffers. A connection holds a buffer only while a response is arriving.
var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, readerSize) }}

// awaitAnswer returns when the first bytes of a response have arrived, or the connection has failed. A connection needs
// its buffer only from then on, which matters when thousands wait for a stalled target.
func (c *connection) awaitAnswer() error {
	if c.Conn == c.tcp { // TLS may have buffered the bytes itself
		c.readable()
	}
	if c.reader == nil {
		c.reader = readers.Get().(*bufio.Reader)
		c.reader.Reset(answerReader{c})
	}
	_, err := c.reader.Peek(1)
	return err
}

// answerReader limits reading to the allowed number of bytes.
type answerReader struct{ *connection }

var errTooLong = errors.New("header of the answer is too long")

func (c answerReader) Read(b []byte) (int, error) {
	if c.allowed <= 0 {
		return 0, errTooLong
	}
	n, err := c.Conn.Read(b[:min(int64(len(b)), c.allowed)])
	c.allowed -= int64(n)
	return n, err
}

// send implements carrier, the interface of what carries one request: an HTTP/1.1 connection or an HTTP/2 stream. It
// writes the request, reads the header of the response into got, and returns the body.
func (c *connection) send(r *Request, deadline time.Time, got *Answer) (body io.Reader, f *failure) {
	_ = c.SetDeadline(deadline) // an error will show when writing
	if c.origin.client.ctx.Err() != nil {
		// The client is stopping, and SetDeadline may have undone the deadline that Client.interrupt has set.
		return nil, stoppedFailure(false) // false: nothing of the request was written
	}
	c.writtenBefore, c.allowed = c.tcp.written.Load(), maxHeader
	if err := c.write(r); err != nil && c.tcp.written.Load() == c.writtenBefore {
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return nil, unconnected(err) // connecting took all the time
		}
		return nil, &failure{outcome: stats.Failed, cause: causeClosed, err: err, resends: 1}
	}
	// After another error the target may still have responded: it may refuse a long body without reading all of it.
	if err := c.awaitAnswer(); err != nil {
		return nil, c.unanswered(err)
	}
	got.firstByteAt = c.origin.client.env.Now()
	if got.noHeader && r.target.Method != http.MethodHead && c.takeBrief(r, got) {
		return nil, nil
	}
	return c.readHeader(r, got)
}

// readHeader reads the header of the final response, and returns its body.
func (c *connection) readHeader(r *Request, got *Answer) (body io.Reader, f *failure) {
	for {
		//nolint:bodyclose // the caller reads it to its end; the connection is ours
		answer, err := http.ReadResponse(c.reader, &http.Request{Method: r.target.Method})
		if err != nil {
			return nil, unanswered(err, true) // true: a part of the response has arrived
		}
		if answer.StatusCode/100 != 1 || answer.StatusCode == http.StatusSwitchingProtocols {
			c.allowed = unlimited
			c.isLastRequest = answer.Close || r.mayBeUnread(answer.StatusCode) ||
				answer.StatusCode == http.StatusSwitchingProtocols
			got.Status, got.Header = answer.StatusCode, answer.Header
			return answer.Body, nil
		}
	}
}

// takeBrief is the fast path for a simple response that has arrived as a whole; readFast parses it. It
// sets the status, and the body if the caller wants some bytes of it (got.keep). It returns false for any other
// response.
func (c *connection) takeBrief(r *Request, got *Answer) bool {
	limit := r.maxAnswer(c.origin.client.config.MaxAnswer)
	if got.keep > 0 {
		limit = min(limit, int64(got.keep))
	}
	b, ok := readFast(c.reader, limit, got.needsFullRead)
	if ok {
		got.Status, c.isLastRequest = b.status, r.mayBeUnread(b.status)
		if got.keep > 0 {
			b.copyInto(got)
		}
	}
	return ok
}

// mayBeUnread reports whether a target that responded with this status may have stopped reading the request, although
// the kernel has accepted the whole write.
func (r *Request) mayBeUnread(status int) bool { return r.isLong() && status >= 400 }

// unanswered returns the failure of a request without a response. A target that closed the connection before any
// part of the request had arrived has certainly not processed it.
func (c *connection) unanswered(err error) *failure {
	f := unanswered(err, false)
	if c.idleFor > 0 && (f.cause == causeClosed || f.cause == causeReset) {
		c.origin.mu.Lock()
		c.origin.closedAfter(c.idleFor)
		c.origin.unlock()
	}
	if f.cause != causeClosed {
		return f
	}
	// The target's FIN acknowledges all bytes that had arrived. If the whole request is unacknowledged, the target has
	// not seen it.
	written := int64(c.tcp.written.Load() - c.writtenBefore)
	if pending, ok := unacknowledged(c.tcp.Conn); ok && c.writing == nil && pending >= written {
		f.outcome, f.resends = stats.Failed, 1
	}
	return f
}

// release implements carrier.
func (c *connection) release(whole bool, to *load.Sample) {
	c.finishWriting()
	// Bytes that follow a response must not be taken for the next response (RFC 9112, 6.3). After a short response,
	// such bytes are in the reader's buffer.
	isShort := c.tcp.received.Load()-c.tcp.reported.received < readerSize
	c.tcp.addBytesTo(to)
	if whole && !c.origin.noKeepAlive && c.isReusable() && (isShort || hasNothingToRead(c.tcp.Conn)) {
		c.reader.Reset(nil)
		readers.Put(c.reader)
		c.reader = nil
		c.origin.put(c)
		return
	}
	c.origin.mu.Lock()
	defer c.origin.unlock()
	c.origin.drop(c)
}

// isHTTP2 reports whether the connection uses HTTP/2: negotiated by ALPN with TLS, or by prior knowledge without TLS.
func (c *connection) isHTTP2() bool {
	if secure, ok := c.Conn.(*tls.Conn); ok {
		return secure.ConnectionState().NegotiatedProtocol == "h2"
	}
	return c.origin.wantedVersion == load.HTTP2
}

// write writes a request. A long request is written while its response is read, because a target may respond early and
// then stop reading.
func (c *connection) write(r *Request) error {
	if !r.isLong() {
		_, err := c.Write(r.text)
		return err
	}
	c.writing = make(chan error, 1)
	go func(done chan<- error) {
		parts := append(net.Buffers{r.text}, r.uploads()...)
		_, err := parts.WriteTo(c.Conn)
		done <- err
	}(c.writing)
	return nil
}

// finishWriting waits until the bytes of a long request are counted. It breaks off a write that is still in progress.
func (c *connection) finishWriting() {
	if c.writing != nil {
		_ = c.SetWriteDeadline(time.Unix(1, 0)) // the next request sets its own deadline
		err := <-c.writing
		c.writing, c.isLastRequest = nil, c.isLastRequest || err != nil
	}
}

// abort implements carrier.
func (c *connection) abort() { c.tcp.Conn.Close() }

// isReusable reports whether the connection can carry another request, after the response was read to its end.
func (c *connection) isReusable() bool { return !c.isLastRequest && c.reader.Buffered() == 0 }
