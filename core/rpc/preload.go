package rpc

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
	"github.com/windtunnel/windtunnel/core/wire"
)

// methodPreload is the RPC method whose request is a piece, and whose response is a receipt.
const methodPreload = "rpc.preload"

const (
	// maxInline is the size up to which a part stays in its request, and the size of the first piece of a larger part.
	maxInline          = 16 << 10
	minPiece, maxPiece = 2 << 10, 256 << 10
	// pieceTime is how long a piece should occupy the link, and so delay the other messages on it.
	pieceTime = 200 * time.Millisecond
)

// Preload sends large parts of a request ahead of it, in pieces that the peer acknowledges one by one. So the transfer
// takes as long as the link needs, delays other messages by about 200 ms, and resumes after an error where it has
// stopped. A part is not sent again if the peer still has it, or if another call is sending it.
//
// parts are messages that are nested in the request, in the order of their fields, or the request itself. A call with
// the returned context refers to them instead of containing them. That call is refused as Busy if the peer has dropped
// a part.
//
// If ctx is the result of WithTimeout, the transfer does not count toward that timeout: each piece gets the time that
// is left now, and so does the returned context. Parts up to 16 KiB stay in the request, and so do all parts for a peer
// without Config.Preloads. An error is a definite *CallError. Always call cancel.
func (n *Node) Preload(ctx context.Context, to core.Address, class core.Class, parts ...wire.Message) (
	_ context.Context, cancel context.CancelFunc, _ error,
) {
	t := transfer{node: n, ctx: ctx, timeout: n.config.Timeout, to: to, class: class}
	if timed, is := ctx.(*deadlineContext); is {
		t.ctx, t.timeout = timed.parent, timed.deadline.Sub(n.env.Now())
	}
	var sent []largePart
	for _, part := range parts {
		data := wire.Marshal(part)
		if len(data) <= maxInline || len(data) > core.DefaultMessageLimit {
			continue
		}
		digest := sha256.Sum256(data)
		large := largePart{data: data, digest: digest[:]}
		err := t.send(large)
		if errors.Is(err, UnknownMethod) {
			return ctx, func() {}, nil
		}
		if err != nil {
			return ctx, func() {}, &CallError{To: to, Method: methodPreload, Definite: true, Cause: err}
		}
		sent = append(sent, large)
	}
	if len(sent) == 0 {
		return ctx, func() {}, nil
	}
	timed, cancel := withTimeout(n.env, t.ctx, t.timeout)
	timed.preloaded = sent
	return timed, cancel, nil
}

type progressKey struct{}

// WithProgress returns a context with which Preload calls report after each piece that the peer has taken, with the
// number of bytes of the part that the peer has. If report returns an error, Preload ends with it.
func WithProgress(ctx context.Context, report func(sent, size int) error) context.Context {
	return context.WithValue(ctx, progressKey{}, report)
}

// largePart is an encoded part of a request.
type largePart struct{ data, digest []byte }

// transfer is one call of Preload.
type transfer struct {
	node    *Node
	ctx     context.Context
	timeout time.Duration // for each piece
	to      core.Address
	class   core.Class
}

// outgoingParts is the set of parts that are being sent.
type outgoingParts struct {
	mu   leaf.Mutex
	keys []outgoingKey
}

type outgoingKey struct {
	to     core.Address
	digest string
}

// claim adds a part to the set. It returns false if the set has it already.
func (s *outgoingParts) claim(key outgoingKey) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.keys, key) {
		return false
	}
	s.keys = append(s.keys, key)
	return true
}

func (s *outgoingParts) release(key outgoingKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.keys = slices.DeleteFunc(s.keys, func(k outgoingKey) bool { return k == key })
}

// send returns when the peer has all of a part. The peer accepts only the piece that continues what it has, so two
// concurrent transfers of one part would waste each other's pieces. The later transfer therefore only polls the peer
// for progress until the earlier transfer ends. Polling keeps its own timeout and progress reports working.
func (t transfer) send(part largePart) error {
	n, key := t.node, outgoingKey{t.to, string(part.digest)}
	report, _ := t.ctx.Value(progressKey{}).(func(sent, size int) error)
	for wait := time.Millisecond; !n.outgoing.claim(key); wait = min(2*wait, pieceTime) {
		sent, _, err := t.sendPiece(&piece{digest: part.digest})
		if err == nil && report != nil {
			err = report(sent, len(part.data))
		}
		if err != nil || sent >= len(part.data) {
			return err
		}
		if err := n.env.Sleep(t.ctx, wait); err != nil {
			return err
		}
	}
	defer n.outgoing.release(key)
	return t.sendRest(part, report)
}

// sendRest sends what the peer lacks of a part. An empty piece comes first, to ask how much it has.
func (t transfer) sendRest(part largePart, report func(sent, size int) error) error {
	sent, roundTrip, err := t.sendPiece(&piece{digest: part.digest})
	for size := maxInline; err == nil && sent < len(part.data); {
		next := &piece{digest: part.digest, offset: uint64(sent), data: part.data[sent:min(sent+size, len(part.data))]}
		var took time.Duration
		sent, took, err = t.sendPiece(next)
		switch {
		case err != nil:
		case uint64(sent) <= next.offset:
			err = droppedError()
		case report != nil:
			err = report(sent, len(part.data))
		}
		roundTrip = min(roundTrip, took)
		size = nextPieceSize(size, took-roundTrip)
	}
	return err
}

// nextPieceSize estimates how many bytes the link carries in pieceTime, from the size and the duration of the last
// piece. The size doubles at most, because a link may carry a short burst faster than a long transfer.
func nextPieceSize(last int, needed time.Duration) int {
	size := int64(last) * int64(pieceTime) / int64(max(needed, pieceTime/2))
	return int(min(max(size, minPiece), maxPiece))
}

// sendPiece returns how many bytes of the piece's part the peer has, and how long the call took.
func (t transfer) sendPiece(p *piece) (has int, took time.Duration, err error) {
	n, began := t.node, t.node.env.Now()
	ctx, cancel := WithTimeout(n.env, t.ctx, t.timeout)
	defer cancel()
	body, err := n.call(ctx, t.to, t.class, methodPreload, payload{message: p})
	if failed, is := errors.AsType[*CallError](err); is {
		return 0, 0, failed.Cause
	}
	var r receipt
	err = n.coders.decode(body, &r)
	return int(min(r.has, core.DefaultMessageLimit)), n.env.Now().Sub(began), err
}

// referTo replaces the parts of a request that were preloaded by references. A request over the message limit stays
// unchanged, so that Send refuses it.
func (f *frame) referTo(parts []largePart) {
	rest := f.body.bytes
	if f.body.message != nil {
		rest = wire.Marshal(f.body.message)
	}
	if len(rest) > core.DefaultMessageLimit {
		return
	}
	var body []byte
	for _, part := range parts {
		if before, after, found := bytes.Cut(rest, part.data); found {
			body, rest = append(body, before...), after
			f.references = append(f.references, reference{at: uint64(len(body)), digest: part.digest})
		}
	}
	f.kind, f.body = preloadedRequest, payload{bytes: append(body, rest...)}
}

// piece is some bytes of a large part.
type piece struct {
	digest []byte // digest of the whole part
	offset uint64
	data   []byte
}

// Fields implements wire.Message.
func (p *piece) Fields(c *wire.Coder) {
	c.Bytes(1, &p.digest)
	c.Uint64(2, &p.offset)
	c.Bytes(3, &p.data)
}

// receipt says how many bytes of a part the peer has.
type receipt struct{ has uint64 }

// Fields implements wire.Message.
func (r *receipt) Fields(c *wire.Coder) { c.Uint64(1, &r.has) }

// reference says at which byte offset of a request's body a preloaded part is to be inserted.
type reference struct {
	at     uint64
	digest []byte
}

// Fields implements wire.Message.
func (r *reference) Fields(c *wire.Coder) {
	c.Uint64(1, &r.at)
	c.Bytes(2, &r.digest)
}
