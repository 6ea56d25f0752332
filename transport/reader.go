package transport

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/windtunnel/windtunnel/core"
)

const (
	readSize     = 32 << 10 // bytes requested from the socket at once; long payloads bypass this buffer
	deliverCount = 256      // maximum number of messages that are put into the inbox at once
)

// read is the reader's goroutine. It collects the messages that one read of the socket returned, and delivers
// them together.
func (c *conn) read() {
	defer c.endpoint.node.goroutines.Done()
	r := &reader{
		conn:   c,
		source: bufio.NewReaderSize(&receivedReader{c}, readSize),
		frames: reassembly{limit: uint32(c.endpoint.node.config.MessageLimit)},
		batch:  make([]core.Message, 0, 16),
	}
	for {
		err := r.frame()
		if err != nil || len(r.batch) == deliverCount || !r.nextIsBuffered() {
			if !r.deliver() && err == nil {
				err = errMoved
			}
		}
		if err != nil {
			c.end(ignoreLingerTimeout(err))
			return
		}
	}
}

type reader struct {
	conn   *conn
	source *bufio.Reader
	frames reassembly
	batch  []core.Message
}

// receivedReader marks the connection as alive whenever bytes arrive.
type receivedReader struct{ conn *conn }

func (r *receivedReader) Read(b []byte) (int, error) {
	n, err := r.conn.net.Read(b)
	if n > 0 {
		r.conn.reads.Add(1)
		r.conn.endpoint.node.count.bytesReceived.Add(uint64(n))
	}
	return n, err
}

// nextIsBuffered reports whether one more frame can be read without waiting for the socket.
func (r *reader) nextIsBuffered() bool {
	if r.source.Buffered() < headerSize {
		return false
	}
	b, _ := r.source.Peek(headerSize)
	h, err := parseHeader(b)
	return err != nil || !h.hasPayload() || r.source.Buffered() >= headerSize+int(h.length)
}

// frame reads one frame. It returns io.EOF only if the stream ends between two frames.
func (r *reader) frame() error {
	b, err := r.source.Peek(headerSize)
	if err != nil {
		if len(b) > 0 && errors.Is(err, io.EOF) {
			return io.ErrUnexpectedEOF
		}
		return err
	}
	h, err := parseHeader(b)
	if err != nil {
		return err
	}
	_, _ = r.source.Discard(headerSize)
	switch h.kind {
	case kindPing:
		r.conn.out.notify(func(control *control) { control.pong = true })
		return nil
	case kindPong:
		r.conn.pongs.Add(1)
		return nil
	case kindWindow:
		r.conn.out.notify(func(control *control) { control.granted[h.class] += int(h.length) })
		return nil
	}
	if h.kind == kindTurn {
		return r.turn(h)
	}
	payload, err := r.frames.place(h, r.open)
	if err != nil {
		return err
	}
	if _, err := io.ReadFull(r.source, payload); err != nil {
		return unexpected(err)
	}
	if m, whole := r.frames.take(h.class); whole {
		r.batch = append(r.batch, m)
	}
	return nil
}

// turn reads the connection's turn: a sequence number that orders the connections on which the peer sends. It may
// arrive only once, and before any message.
func (r *reader) turn(h header) error {
	b := make([]byte, turnSize)
	if h.length != turnSize || r.conn.sequence != 0 {
		return fmt.Errorf("%w: a turn out of place", errProtocol)
	}
	if _, err := io.ReadFull(r.source, b); err != nil {
		return unexpected(err)
	}
	r.conn.sequence = binary.LittleEndian.Uint64(b)
	return nil
}

// unexpected converts io.EOF to io.ErrUnexpectedEOF, for a read in the middle of a frame.
func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// open takes the cost of a message from the peer's flow-control window. It returns false if the peer sent more than it
// was granted.
func (r *reader) open(class core.Class, cost int) bool {
	return r.conn.window[class].Add(-int64(cost)) >= 0
}

// errMoved says that the peer sends on another connection, so that messages on this connection would be out of order.
var errMoved = errors.New("peer moved to another connection")

// deliver puts the collected messages into the inbox. It returns false if the connection is no longer needed.
func (r *reader) deliver() bool {
	if len(r.batch) == 0 {
		return true
	}
	e, useful := r.conn.endpoint, true
	count := &e.node.count
	switch {
	case e.inbox.put(r.conn, r.batch):
		count.messagesReceived.Add(uint64(len(r.batch)))
	case e.isClosed(): // keep reading, so that what is queued can still be written
		count.unreadAtClose.Add(uint64(len(r.batch))) // dropped, because the endpoint is closed
	default:
		count.fenced.Add(uint64(len(r.batch))) // dropped, because the peer has moved to another connection
		useful = false
	}
	clear(r.batch)
	r.batch = r.batch[:0]
	return useful
}
