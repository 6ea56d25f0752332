package tried

import (
	"io"
	"net"
	"testing"

	"github.com/Workiva/go-datastructures/futures"
	"github.com/Workiva/go-datastructures/queue"
	"github.com/eapache/channels"
	"github.com/hashicorp/yamux"
	"github.com/puzpuzpuz/xsync/v4"
	"github.com/smallnest/ringbuffer"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// ops.Check calls the listed methods concurrently. A method in ops.Last is called at most once, as the last call of its
// goroutine. A method in ops.End is called at most once, when all goroutines have returned.
func TestQueue(t *testing.T) {
	type fifo = queue.Queue
	ops.Check(t, func() *fifo { return queue.New(2) }, (*fifo).Put, (*fifo).Get, (*fifo).Poll, (*fifo).Peek,
		(*fifo).TakeUntil, (*fifo).Len, ops.Last((*fifo).Dispose))
}

func TestRing(t *testing.T) {
	type ring = queue.RingBuffer
	ops.Check(t, func() *ring { return queue.NewRingBuffer(2) }, (*ring).Put, (*ring).Offer, (*ring).Get, (*ring).Len,
		ops.Last((*ring).Dispose))
}

func TestSelectable(t *testing.T) {
	type future = futures.Selectable
	ops.Check(t, futures.NewSelectable, (*future).SetValue, (*future).SetError, (*future).GetResult, (*future).Cancel)
}

func TestResizableChannel(t *testing.T) {
	type fifo = channels.ResizableChannel
	ops.Check(t, channels.NewResizableChannel, ops.Named("Send", func(c *fifo, v any) { c.In() <- v }),
		ops.Named("Receive", func(c *fifo) any { return <-c.Out() }), (*fifo).Len, (*fifo).Cap,
		ops.Named("Resize", func(c *fifo) { c.Resize(3) }), ops.End((*fifo).Close))
}

func TestRingBuffer(t *testing.T) {
	type ring = ringbuffer.RingBuffer
	ops.Check(t, func() *ring { return ringbuffer.New(4).SetBlocking(true) }, (*ring).Write, (*ring).TryWrite,
		ops.Named("Read", func(r *ring) (int, error) { return r.Read(make([]byte, 2)) }), (*ring).Length,
		(*ring).WriteByte, (*ring).Reset, (*ring).Flush, ops.Last((*ring).CloseWriter))
}

func TestMPMCQueue(t *testing.T) {
	type fifo = xsync.MPMCQueue[int]
	ops.Check(t, func() *fifo { return xsync.NewMPMCQueue[int](2) }, (*fifo).TryEnqueue, (*fifo).TryDequeue)
}

// session is a yamux client session, together with the server session at its other end.
type session struct {
	*yamux.Session
	other *yamux.Session
}

func TestYamux(t *testing.T) {
	config := yamux.DefaultConfig()
	config.LogOutput = io.Discard
	ops.Check(t, func() *session {
		ours, theirs := net.Pipe()
		client, err := yamux.Client(ours, config)
		if err != nil {
			t.Fatal(err)
		}
		server, err := yamux.Server(theirs, config)
		if err != nil {
			t.Fatal(err)
		}
		return &session{client, server}
	},
		ops.Named("OpenStream", func(s *session) (*yamux.Stream, error) { return s.OpenStream() }),
		ops.Named("AcceptStream", func(s *session) (*yamux.Stream, error) { return s.other.AcceptStream() }),
		(*yamux.Stream).Write, (*yamux.Stream).Close,
		ops.Named("Ping", func(s *session) error { _, err := s.Ping(); return err }),
		ops.Named("GoAway", func(s *session) error { return s.GoAway() }),
		ops.Last(ops.Named("Close", func(s *session) { s.Close(); s.other.Close() })))
}
