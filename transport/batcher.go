package transport

import (
	"encoding/binary"

	"github.com/windtunnel/windtunnel/core"
)

// batchSize is the number of bytes that the writer passes to the socket at once; the last frame of a batch may
// exceed it. A critical message waits for at most one batch.
const batchSize = 32 << 10

// batcher converts queued messages to frames, the most urgent class first. Only the writer uses it. It does no
// I/O.
type batcher struct {
	queues  [core.ClassCount]bodies
	credit  [core.ClassCount]int  // bytes that the peer's flow-control window still has room for
	sent    [core.ClassCount]int  // bytes of a queue's first message that were already sent as fragments
	begun   [core.ClassCount]bool // the begin frame of a queue's first message was sent, and fragments follow
	control control               // the control frames that are still to be sent
	written [core.ClassCount]load // messages and bytes framed since the last call of outbox.collect
}

func newBatcher(window uint32) *batcher {
	b := &batcher{}
	for class := range b.credit {
		b.credit[class] = int(window)
	}
	return b
}

// add queues the control frames of c, including c.grant, the flow-control credit for the peer. It also adds c.granted,
// the credit that the peer has granted.
func (b *batcher) add(c control) {
	b.control.ping = b.control.ping || c.ping
	b.control.pong = b.control.pong || c.pong
	b.control.turn = max(b.control.turn, c.turn)
	for class := range b.credit {
		b.credit[class] += c.granted[class]
		b.control.grant[class] += c.grant[class]
	}
}

func (b *batcher) empty() bool {
	for class := range b.queues {
		if b.queues[class].len() > 0 {
			return false
		}
	}
	return true
}

// releaseEmptyQueues releases the memory of empty queues.
func (b *batcher) releaseEmptyQueues() {
	for class := range b.queues {
		if b.queues[class].len() == 0 {
			b.queues[class] = bodies{}
		}
	}
}

// fill appends frames to out until it has batchSize bytes, nothing is left, or every remaining message waits for
// its window.
func (b *batcher) fill(out []byte) []byte {
	out = b.fillControl(out)
	for class := range b.queues {
		q := &b.queues[class]
		for q.len() > 0 && len(out) < batchSize {
			before := len(out)
			out = b.frame(out, core.Class(class), q.first())
			if len(out) == before {
				break // this class's window is full; less urgent classes have their own windows
			}
		}
	}
	return out
}

// fillControl appends the queued control frames to out. A turn frame carries the connection's sequence number.
func (b *batcher) fillControl(out []byte) []byte {
	c := &b.control
	if c.turn > 0 {
		out = header{kind: kindTurn, length: turnSize}.append(out)
		out = binary.LittleEndian.AppendUint64(out, c.turn)
	}
	if c.pong {
		out = header{kind: kindPong}.append(out)
	}
	if c.ping {
		out = header{kind: kindPing}.append(out)
	}
	for class, bytes := range c.grant {
		if bytes > 0 {
			out = header{kindWindow, core.Class(class), bytes}.append(out)
		}
	}
	b.control = control{}
	return out
}

// frame appends the next frame of a message: the whole message if it is short, else its begin frame or next
// fragment.
func (b *batcher) frame(out []byte, class core.Class, body []byte) []byte {
	if !b.begun[class] {
		if b.credit[class] < len(body)+messageOverhead {
			return out
		}
		b.credit[class] -= len(body) + messageOverhead
		if len(body) <= fragmentSize {
			out = header{kindWhole, class, uint32(len(body))}.append(out)
			b.done(class, len(body))
			return append(out, body...)
		}
		b.begun[class] = true
		return header{kindBegin, class, uint32(len(body))}.append(out)
	}
	part := body[b.sent[class]:min(b.sent[class]+fragmentSize, len(body))]
	out = header{kindPart, class, uint32(len(part))}.append(out)
	out = append(out, part...)
	b.sent[class] += len(part)
	if b.sent[class] == len(body) {
		b.begun[class], b.sent[class] = false, 0
		b.done(class, len(body))
	}
	return out
}

// done removes the first message of a class from its queue, and counts it as written.
func (b *batcher) done(class core.Class, bytes int) {
	b.queues[class].drop()
	b.written[class].messages++
	b.written[class].bytes += bytes
}

// bodies is a queue of message bodies whose storage is reused when it is empty.
type bodies struct {
	items [][]byte
	head  int
}

func (q *bodies) len() int      { return len(q.items) - q.head }
func (q *bodies) first() []byte { return q.items[q.head] }

func (q *bodies) drop() {
	q.items[q.head] = nil
	q.head++
}

// refill adds the incoming messages, and returns empty storage for the next incoming messages.
func (q *bodies) refill(incoming [][]byte) [][]byte {
	if len(incoming) == 0 {
		return incoming
	}
	if q.len() == 0 {
		emptied := q.items[:0]
		q.items, q.head = incoming, 0
		return emptied
	}
	if 2*q.head >= len(q.items) { // a queue that is never empty must not accumulate written items
		left := copy(q.items, q.items[q.head:])
		clear(q.items[left:])
		q.items, q.head = q.items[:left], 0
	}
	q.items = append(q.items, incoming...)
	clear(incoming)
	return incoming[:0]
}
