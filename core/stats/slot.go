package stats

import (
	"cmp"
	"slices"
)

// Slot is a stream's cumulative counts up to and including its entry with the sequence number N.
type Slot struct {
	Stream Stream
	N      uint64
	Counts Counts
}

// Join returns the newer of two slots of one stream, which has the greater N. Two different slots with the same N
// violate the protocol; then Join returns the slot with the greater counts, compared field by field in order, so that
// every gate chooses the same slot. Join is commutative, associative and idempotent.
func (s Slot) Join(t Slot) Slot {
	if s.N < t.N || s.N == t.N && s.Counts.compare(t.Counts) < 0 {
		return t
	}
	return s
}

func (c Counts) compare(d Counts) int {
	return cmp.Or(
		cmp.Compare(c.OK, d.OK), cmp.Compare(c.Failed, d.Failed), cmp.Compare(c.Unknown, d.Unknown),
		slices.Compare(c.NotSent[:], d.NotSent[:]), cmp.Compare(c.NoResources, d.NoResources),
		cmp.Compare(c.Followed, d.Followed), cmp.Compare(c.Resent, d.Resent),
		cmp.Compare(c.BytesSent, d.BytesSent), cmp.Compare(c.BytesReceived, d.BytesReceived),
		cmp.Compare(c.Connected, d.Connected), cmp.Compare(c.Reused, d.Reused),
		cmp.Compare(c.Interrupted, d.Interrupted), cmp.Compare(c.Started, d.Started),
		cmp.Compare(c.Renewals, d.Renewals), cmp.Compare(c.Held, d.Held), cmp.Compare(c.Settled, d.Settled),
	)
}
