package transport

import (
	"context"
	"sync"

	"github.com/windtunnel/windtunnel/core"
)

// inbox holds the messages that have arrived at an endpoint and wait for Recv. It needs no limit of its own: the
// flow-control windows of the endpoint's connections limit it.
type inbox struct {
	signal *signal

	mu     sync.Mutex
	closed bool
	queues [core.ClassCount]messageRing
	passed [core.ClassCount]int // by class: messages of other classes that were taken while this class was waiting
}

// maxPassed bounds how many messages of more urgent classes may overtake a waiting message. Without a bound, a flood of
// heartbeats would keep a node from ever receiving work.
const maxPassed = 32

// receivedMessage is a message and the connection that it came on, whose flow-control window it counts against.
type receivedMessage struct {
	from *conn
	body []byte
}

// put adds messages that a connection received. It returns false, and adds nothing, if the endpoint is closed, if the
// connection has ended, or if its peer has already sent on a newer connection: then the messages would be out of order.
func (in *inbox) put(from *conn, batch []core.Message) bool {
	in.mu.Lock()
	if in.closed {
		in.mu.Unlock()
		return false
	}
	if from.fenced { // the connection has ended, or a newer connection has replaced it
		in.mu.Unlock()
		return false
	}
	overtaken, ok := from.peer.Inbound.Admit(from, from.sequence)
	if overtaken != nil {
		overtaken.fenced = true
	}
	if !ok {
		in.mu.Unlock()
		return false
	}
	for _, m := range batch {
		in.queues[m.Class].push(receivedMessage{from, m.Body})
	}
	in.mu.Unlock()
	in.signal.Notify()
	return true
}

// take waits for the next message. An available message takes precedence over an ended ctx.
func (in *inbox) take(ctx context.Context) (core.Address, core.Message, error) {
	for {
		in.mu.Lock()
		if in.closed {
			in.mu.Unlock()
			return "", core.Message{}, core.ErrClosed
		}
		if class := in.next(); class >= 0 {
			a := in.queues[class].pop()
			m := core.Message{
				Class: core.Class(class), Body: a.body, Sender: a.from.peer.Address(), Peer: a.from.identity.peer,
			}
			grant := a.from.consumed(m)
			in.mu.Unlock()
			if grant > 0 {
				a.from.grant(m.Class, grant)
			}
			return core.Address(a.from.hello.name), m, nil
		}
		in.mu.Unlock()
		if err := in.signal.Wait(ctx, core.Forever); err != nil {
			return "", core.Message{}, err
		}
	}
}

// next returns the class of the next message, or -1 if none waits: the most urgent class, unless another class was
// passed over too often. The caller holds the lock.
func (in *inbox) next() int {
	next := -1
	for class := range in.queues {
		if in.queues[class].len() == 0 {
			in.passed[class] = 0
			continue
		}
		if next < 0 || in.passed[class] >= maxPassed {
			next = class
		}
		in.passed[class]++
	}
	if next >= 0 {
		in.passed[next] = 0
	}
	return next
}

// fence refuses all further messages from a connection that has ended.
func (in *inbox) fence(c *conn) {
	in.mu.Lock()
	c.fenced = true
	c.peer.Inbound.Forget(c)
	in.mu.Unlock()
}

// close closes the inbox and returns the number of messages that Recv has not taken.
func (in *inbox) close() int {
	in.mu.Lock()
	in.closed = true
	left := 0
	for class := range in.queues {
		left += in.queues[class].len()
		in.queues[class] = messageRing{}
	}
	in.mu.Unlock()
	in.signal.Notify()
	return left
}

// messageRing is a ring buffer that grows as needed.
type messageRing struct {
	items []receivedMessage
	head  int
	count int
}

func (q *messageRing) len() int { return q.count }

func (q *messageRing) push(m receivedMessage) {
	if q.count == len(q.items) {
		grown := make([]receivedMessage, max(2*len(q.items), 16))
		for i := range q.count {
			grown[i] = q.items[(q.head+i)&(len(q.items)-1)]
		}
		q.items, q.head = grown, 0
	}
	q.items[(q.head+q.count)&(len(q.items)-1)] = m
	q.count++
}

func (q *messageRing) pop() receivedMessage {
	m := q.items[q.head]
	q.items[q.head] = receivedMessage{}
	q.head = (q.head + 1) & (len(q.items) - 1)
	q.count--
	return m
}
