package rpc

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

const (
	maxPreloaded = 32 << 20 // bytes of all parts; beyond that, the least recently used part is dropped
	partOverhead = 4 << 10  // added to the size of each part, so that maxPreloaded also bounds their number
	// partLifetime is how long a part is kept after its last use. It is long, because the sender may have to serve
	// other peers before it sends the request that refers to the part.
	partLifetime = 5 * time.Minute
)

func droppedError() error { return Errorf(Busy, "a part that was sent ahead is no longer kept") }

// partStore has the parts that peers have preloaded. A part is a large nested message of a request, which Node.Preload
// sends ahead of the request in small pieces. Only the receiving task uses the store.
type partStore struct {
	parts []storedPart // least recently used first
	size  int
}

type storedPart struct {
	partKey
	data   []byte
	usedAt core.Instant
}

// partKey identifies a part. It includes the sender, so that no peer can read or replace another peer's part.
type partKey struct {
	sender core.Address
	peer   core.Peer
	digest string
}

func keyOf(r Responder, digest []byte) partKey {
	key := partKey{sender: r.to, digest: string(digest)}
	if r.peer != nil {
		key.peer = *r.peer
	}
	return key
}

// use returns a part, which may be incomplete, and marks it as recently used. It returns nil for an unknown key.
func (s *partStore) use(key partKey, now core.Instant) *storedPart {
	i := slices.IndexFunc(s.parts, func(p storedPart) bool { return p.partKey == key })
	if i < 0 {
		return nil
	}
	part := s.parts[i]
	part.usedAt = now
	s.parts = append(slices.Delete(s.parts, i, i+1), part)
	return &s.parts[len(s.parts)-1]
}

// add appends a piece to its part if the piece begins where the stored data ends. It returns how many bytes of the part
// the store has.
func (s *partStore) add(key partKey, p *piece, now core.Instant) int {
	part := s.use(key, now)
	if part == nil && (p.offset > 0 || len(p.data) == 0) {
		return 0
	}
	if part == nil {
		s.parts, s.size = append(s.parts, storedPart{partKey: key, usedAt: now}), s.size+partOverhead
		part = &s.parts[len(s.parts)-1]
	}
	if p.offset == uint64(len(part.data)) {
		part.data, s.size = append(part.data, p.data...), s.size+len(p.data)
	}
	has := len(part.data)
	s.trim(now)
	return has
}

// trim drops the parts that are too old, or for which there is no room.
func (s *partStore) trim(now core.Instant) {
	for len(s.parts) > 0 && (s.size > maxPreloaded || now.Sub(s.parts[0].usedAt) > partLifetime) {
		s.size -= len(s.parts[0].data) + partOverhead
		s.parts = slices.Delete(s.parts, 0, 1)
	}
}

// handlePiece is the handler of methodPreload.
func (n *Node) handlePiece(_ core.Address, body []byte, r Responder) {
	var p piece
	if err := n.coders.decode(body, &p); err != nil || len(p.digest) != sha256.Size ||
		p.offset > core.DefaultMessageLimit || len(p.data) > maxPiece {
		n.counters.malformed.Add(1)
		r.refuse(Invalid, "not a piece of a message")
		return
	}
	r.reply(payload{message: &receipt{has: uint64(n.preloaded.add(keyOf(r, p.digest), &p, n.env.Now()))}})
}

// wholeBody returns the body of a request with the parts that it refers to.
func (n *Node) wholeBody(r Responder, f *frame) ([]byte, error) {
	var whole []byte
	from := uint64(0)
	for _, ref := range f.references {
		part := n.preloaded.use(keyOf(r, ref.digest), n.env.Now())
		if part == nil || !part.isComplete() {
			return nil, droppedError()
		}
		if ref.at < from || ref.at > uint64(len(f.body.bytes)) || len(whole)+len(part.data) > core.DefaultMessageLimit {
			n.counters.malformed.Add(1)
			return nil, Errorf(Invalid, "the parts that were sent ahead do not fit into the request")
		}
		whole, from = append(append(whole, f.body.bytes[from:ref.at]...), part.data...), ref.at
	}
	return append(whole, f.body.bytes[from:]...), nil
}

// isComplete reports whether the data matches the digest. It may not, if the part was dropped after its transfer and a
// second transfer has sent only the beginning.
func (p *storedPart) isComplete() bool {
	digest := sha256.Sum256(p.data)
	return string(digest[:]) == p.digest
}
