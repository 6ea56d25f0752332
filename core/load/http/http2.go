package http

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
)

var errNoStreams = errors.New("the target allows no stream on a new HTTP/2 connection")

// shared is an HTTP/2 connection. It uses net/http for the protocol, but not its connection pool, which resends
// some requests by itself.
type shared struct {
	*connection
	streams *http.ClientConn
	reader  *settingsReader
	used    atomic.Bool // a request was written on it
	// Guarded by the origin's lock.
	active int       // requests in flight on it
	empty  time.Time // since when there are none
	silent silence
}

// newShared starts HTTP/2 on a connection, and waits for the target's settings: they limit the requests that may share
// it, and the target refuses those beyond.
func newShared(ctx context.Context, c *connection) (*shared, error) {
	plain := new(http.Protocols)
	plain.SetUnencryptedHTTP2(true) // net/http sees no TLS, since c decrypts
	reporting := &settingsReader{Conn: c.Conn, result: make(chan error, 1), now: c.origin.client.env.Now}
	protocol := &http.Transport{
		DialContext:            func(context.Context, string, string) (net.Conn, error) { return reporting, nil },
		Protocols:              plain,
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxHeader,
	}
	streams, err := protocol.NewClientConn(ctx, "http", c.origin.address)
	if err != nil {
		return nil, err
	}
	select {
	case err = <-reporting.result:
		return &shared{connection: c, streams: streams, reader: reporting, empty: time.Now()}, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// settingsReader is a connection that reports when the first frame that was read from it, the target's settings, has
// been processed, or that this will not happen. It also knows when something was last read.
type settingsReader struct {
	net.Conn
	header  []byte // of the first frame, as far as it was read
	missing int    // bytes of its content that were not read yet
	result  chan error
	now     func() core.Instant
	last    atomic.Int64 // the core.Instant of the last read
}

const frameHeader = 9 // bytes; the first three are the length of the content (RFC 9113, 4.1)

func (s *settingsReader) Read(b []byte) (int, error) {
	defer func() { s.last.Store(int64(s.now())) }()
	if len(s.header) == frameHeader && s.missing <= 0 { // a reader reads on once it has processed everything
		s.report(nil)
		return s.Conn.Read(b)
	}
	n, err := s.Conn.Read(b)
	if err != nil {
		s.report(errNoHTTP2)
	}
	part := b[:min(n, frameHeader-len(s.header))]
	if s.header = append(s.header, part...); len(part) > 0 && len(s.header) == frameHeader {
		s.missing = int(s.header[0])<<16 | int(s.header[1])<<8 | int(s.header[2])
	}
	s.missing -= n - len(part)
	return n, err
}

// Close is called by net/http if the first frame is none.
func (s *settingsReader) Close() error {
	s.report(errNoHTTP2)
	return s.Conn.Close()
}

// report reports the first result, and ignores all others.
func (s *settingsReader) report(err error) {
	select {
	case s.result <- err:
	default:
	}
}

// silence detects a target that no longer reads a connection. After a request on it has timed out, net/http sends a
// PING; a living target answers it.
type silence struct {
	since    time.Time // when a request timed out; zero if something was received afterwards
	received uint64    // the bytes until then
	before   bool      // little was received while that request waited, either: see stream.release
}

// maxSilence is how long an answer to a PING may take.
const maxSilence = time.Second

// isSilent reports whether the connection is certainly of no more use. Called under the origin's lock.
func (s *shared) isSilent() bool {
	if !s.silent.since.IsZero() && s.tcp.received.Load() != s.silent.received {
		s.silent = silence{}
	}
	return !s.silent.since.IsZero() && time.Since(s.silent.since) > maxSilence
}

// join reserves a stream for one request, or returns nil if none is free. Requests do not join a connection on which
// one has waited in vain until something is received on it.
func (s *shared) join() carrier {
	if s.isSilent() || s.silent.before || s.streams.Reserve() != nil {
		return nil
	}
	s.active++
	return &stream{shared: s}
}

// isOver reports whether a connection without a free stream will never have one, because it was closed or the
// target no longer answers on it. Right after its last request has ended, a connection may need a moment.
func (s *shared) isOver() bool {
	return s.active == 0 && (s.streams.Err() != nil || s.isSilent() || time.Since(s.empty) > time.Second)
}

// stream is the share of one request in an HTTP/2 connection.
type stream struct {
	*shared
	sent   core.Instant
	answer *http.Response
	ctx    context.Context
	cancel context.CancelFunc
}

func (s *stream) send(r *Request, deadline time.Time, got *Answer) (io.Reader, *failure) {
	ctx, cancel := context.WithDeadline(s.origin.client.ctx, deadline)
	s.ctx, s.cancel, s.sent = ctx, cancel, s.origin.client.env.Now()
	var written atomic.Bool
	req := r.http2().WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		WroteHeaders: func() {
			written.Store(true)
			s.used.Store(true)
		},
	}))
	req.Body, req.ContentLength = r.body()
	answer, err := s.streams.RoundTrip(req)
	got.begun = s.origin.client.env.Now() // of the whole header, which is nearly the same
	if err == nil {
		s.answer = answer
		got.Status, got.Header = answer.StatusCode, answer.Header
		return answer.Body, nil
	}
	if ctx.Err() != nil { // the headers may still be written after that
		return nil, unanswered(ctx.Err(), false)
	}
	f := streamFailure(err)
	if !written.Load() {
		f.outcome, f.written, f.resends = stats.Failed, false, max(f.resends, 1)
		if strings.HasPrefix(err.Error(), connectionEnded) {
			f.resends, f.tooLate = resendsOfHTTP2, s.used.Load()
		}
	}
	return nil, f
}

func (s *stream) release(_ bool, to *load.Sample) {
	timedOut := false
	if s.cancel != nil {
		timedOut = errors.Is(s.ctx.Err(), context.DeadlineExceeded)
	}
	if s.answer != nil {
		s.answer.Body.Close()
	}
	if s.cancel != nil {
		s.cancel()
	}
	o := s.origin
	o.mu.Lock()
	defer o.unlock()
	s.tcp.report(to)
	if timedOut {
		s.timedOut()
	}
	if s.active--; s.active == 0 {
		s.empty = time.Now()
	}
	if o.noKeepAlive {
		o.drop(s.connection)
		return
	}
	o.waiting.next()
}

// timedOut records that the request has timed out. If nothing was received in the second half of its wait, the target
// has probably lost the connection. Called under the origin's lock.
func (s *stream) timedOut() {
	if !s.isSilent() && s.silent.since.IsZero() {
		s.silent = silence{since: time.Now(), received: s.tcp.received.Load()}
	}
	now, last := s.origin.client.env.Now(), core.Instant(s.reader.last.Load())
	s.silent.before = s.silent.before || now.Sub(last) >= now.Sub(s.sent)/2
}

// streamError has the shape of net/http's stream errors, so that errors.As can match them.
type streamError struct {
	StreamID uint32
	Code     uint32
	Cause    error
}

func (e streamError) Error() string { return "stream error" }

// refusedStream is the code for a request that the server has not processed (RFC 9113, 8.7).
const refusedStream = 7

// endedBefore is the prefix of net/http's unexported errors about streams that a GOAWAY frame has named as not
// processed (RFC 9113, 6.8).
const endedBefore = "http2: Transport received "

// connectionEnded is the prefix of net/http's unexported errors about a request for which a connection was no longer
// usable.
const connectionEnded = "http2: client conn"

// isStreamEnd reports whether HTTP/2 ended the stream, or its connection, while the body of an answer was read.
func isStreamEnd(err error) bool {
	var stream streamError
	return errors.As(err, &stream) || strings.HasPrefix(err.Error(), "http2: ")
}

func streamFailure(err error) *failure {
	var stream streamError
	switch {
	case errors.As(err, &stream) && stream.Code == refusedStream:
		return &failure{outcome: stats.Failed, cause: causeRefusedStream, written: true, resends: resendsOfHTTP2}
	case errors.As(err, &stream):
		return &failure{outcome: stats.Unknown, cause: causeResetStream, written: true}
	case strings.HasPrefix(err.Error(), endedBefore):
		return &failure{outcome: stats.Failed, cause: causeGoAway, written: true, resends: resendsOfHTTP2}
	case strings.HasPrefix(err.Error(), "http2: "):
		return &failure{outcome: stats.Unknown, cause: causeClosed, written: true}
	}
	return unanswered(err, false)
}
