package transport

import (
	"errors"
	"sync"

	"github.com/windtunnel/windtunnel/core"
)

// errGone says that a connection accepts no more messages.
var errGone = errors.New("connection gone")

// outbox holds the messages that wait to be written to one connection. Any goroutine may add messages. The writer
// moves all of them to its batcher under the lock, and converts them to frames without it.
type outbox struct {
	maxMessages, maxBytes int
	wake                  chan struct{} // capacity 1; wakes the idle writer

	mu       sync.Mutex
	idle     bool                  // the writer waits on wake
	draining bool                  // accepts no more messages; the writer ends when all are written
	gone     bool                  // the connection has ended
	queued   [core.ClassCount]load // unwritten messages, here and in the writer's batcher
	incoming [core.ClassCount][][]byte
	control  control
}

// load is an amount of messages: their number and their total size.
type load struct{ messages, bytes int }

// control has the control frames that are sent before all messages, and the flow-control credit (grants) that the
// reader passes to the writer.
type control struct {
	ping, pong bool
	// turn is the sequence number of this connection, to be sent to the peer; 0 if there is none to send.
	turn    uint64
	grant   [core.ClassCount]uint32 // bytes to grant to the peer
	granted [core.ClassCount]int    // bytes that the peer has granted
}

func newOutbox(config Config) *outbox {
	return &outbox{
		maxMessages: config.QueueMessages,
		maxBytes:    config.QueueBytes,
		wake:        make(chan struct{}, 1),
	}
}

// push queues a message, or returns errGone or core.ErrQueueFull.
func (o *outbox) push(m core.Message) error {
	o.mu.Lock()
	if o.gone || o.draining {
		o.mu.Unlock()
		return errGone
	}
	q := &o.queued[m.Class]
	if q.messages >= o.maxMessages || q.bytes+len(m.Body) > o.maxBytes {
		o.mu.Unlock()
		return core.ErrQueueFull
	}
	q.messages++
	q.bytes += len(m.Body)
	o.incoming[m.Class] = append(o.incoming[m.Class], m.Body)
	o.unlockAndWake()
	return nil
}

// notify changes the control data for the writer.
func (o *outbox) notify(change func(*control)) {
	o.mu.Lock()
	change(&o.control)
	o.unlockAndWake()
}

func (o *outbox) drain() {
	o.mu.Lock()
	o.draining = true
	o.unlockAndWake()
}

// unlockAndWake wakes the writer only if it waits: a burst of messages causes one wake-up.
func (o *outbox) unlockAndWake() {
	wake := o.idle
	o.idle = false
	o.mu.Unlock()
	if wake {
		o.wake <- struct{}{} // never blocks: the writer sets idle again only after it has received from wake
	}
}

// end closes the outbox, and returns the number of messages that will never be written.
func (o *outbox) end() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.gone = true
	lost := 0
	for class := range o.queued {
		lost += o.queued[class].messages
		o.incoming[class], o.queued[class] = nil, load{}
	}
	return lost
}

// collect moves new messages and control data into b. If there are none and mayIdle is set, it returns idle, and
// the next change wakes the writer. drained reports that everything is written and nothing more will come.
func (o *outbox) collect(b *batcher, mayIdle bool) (idle, drained bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for class := range o.queued {
		o.queued[class].messages -= b.written[class].messages
		o.queued[class].bytes -= b.written[class].bytes
		b.written[class] = load{}
	}
	if o.control == (control{}) && o.nothingIncoming() {
		drained = o.draining && b.empty()
		o.idle = mayIdle && !drained
		return o.idle, drained
	}
	b.add(o.control)
	for class := range o.incoming {
		if o.control.ping && len(o.incoming[class]) == 0 {
			o.incoming[class] = nil // the connection is idle: release the memory
		}
		o.incoming[class] = b.queues[class].refill(o.incoming[class])
	}
	o.control = control{}
	return false, false
}

func (o *outbox) nothingIncoming() bool {
	for class := range o.incoming {
		if len(o.incoming[class]) > 0 {
			return false
		}
	}
	return true
}
