package stats

import (
	"fmt"
	"slices"
	"time"
)

// Batch returns what to send next, at most limit entries in the order of their numbers: first the entries to resend,
// then new entries, which get their numbers here. It returns none before Settle was called for the last batch, after
// Close, and when there is nothing to send. The caller must not change the entries.
func (o *Outbox) Batch(now time.Duration, limit int) []*Entry {
	if o.batch.inFlight || o.closed || limit <= 0 {
		return nil
	}
	if due, ok := o.ResendAt(); ok && now >= due {
		o.resendAll(now)
	}
	if len(o.sent) == 0 {
		o.progressAt = now
	}
	fresh := o.last() + 1
	first := o.cursor
	var entries []*Entry
	for len(entries) < limit {
		if o.cursor > o.last() && !o.numberNext() {
			break
		}
		if o.cursor < fresh {
			o.counters.EntriesResent++
		}
		entries = append(entries, o.sent[o.cursor-o.durable-1])
		o.cursor++
	}
	if entries != nil {
		o.batch = batch{inFlight: true, first: first, fresh: fresh}
	}
	return entries
}

// Settle ends the last batch. If it was certainly not delivered, its new entries lose their numbers and wait again.
// Otherwise they keep their numbers and never change.
func (o *Outbox) Settle(certainlyNotDelivered bool) {
	b := o.batch
	o.batch = batch{}
	if !b.inFlight || !certainlyNotDelivered || o.closed {
		return
	}
	keep := len(o.sent)
	for keep > 0 && o.sent[keep-1].N >= b.fresh {
		keep--
		o.sent[keep].N = 0
		o.counters.Returned++
	}
	o.unsent = slices.Concat(o.sent[keep:], o.unsent)
	o.sent = slices.Clone(o.sent[:keep])
	o.cursor = max(o.durable+1, min(o.cursor, b.first))
	o.limitUnsent()
}

// Durable frees the entries through number n, which the gate has stored. A number that is already durable is ignored.
// The error is ErrInvalid if no entry has this number.
func (o *Outbox) Durable(now time.Duration, n uint64) error {
	if n <= o.durable || o.closed {
		return nil
	}
	if n > o.last() {
		return fmt.Errorf("%w: outbox: %d is durable, but the last number is %d", ErrInvalid, n, o.last())
	}
	o.sent = slices.Clone(o.sent[n-o.durable:])
	o.durable = n
	o.cursor = max(o.cursor, n+1)
	o.progressAt, o.wanted = now, 0
	return nil
}

// Want passes on the gate's hint that it waits for number n. It frees nothing. A repeated hint is ignored until
// something changes, because many entries behind a gap cause many hints.
func (o *Outbox) Want(n uint64) {
	if n <= o.durable || n > o.last()+1 || n == o.wanted || o.closed {
		o.counters.WantsIgnored++
		return
	}
	o.cursor, o.wanted = n, n
}

// Reconnected reports that sent entries may be lost: all that are not durable are sent again.
func (o *Outbox) Reconnected(now time.Duration) { o.resendAll(now) }

// ResendAt returns when all entries that are not durable will be sent again if none becomes durable before. ok is
// false if there are none.
func (o *Outbox) ResendAt() (at time.Duration, ok bool) {
	return o.progressAt + o.config.ResendAfter, len(o.sent) > 0 && !o.closed
}

// Sendable reports whether Batch would return an entry.
func (o *Outbox) Sendable(now time.Duration) bool {
	if o.batch.inFlight || o.closed {
		return false
	}
	due, ok := o.ResendAt()
	return o.cursor <= o.last() || ok && now >= due || o.hasRoom()
}

// Close reports that the gate takes no more entries of this stream: buffered entries are freed, and Batch returns none.
// Counting continues, since the load may need a moment to stop.
func (o *Outbox) Close() {
	o.closed = true
	o.sent, o.unsent, o.batch = nil, nil, batch{}
}

// Statement returns everything counted so far. The worker sends it when the gate has closed the stream, once the load
// has stopped.
func (o *Outbox) Statement() Statement {
	return Statement{o.config.Stream, o.total, max(o.position, o.total.Planned())}
}

// Done reports whether nothing is left to send: the last entry is durable, or the stream was closed.
func (o *Outbox) Done() bool {
	return o.closed || o.finished && len(o.sent)+len(o.unsent) == 0
}

// Fill returns how many entries are buffered, and the maximum.
func (o *Outbox) Fill() (entries, bound int) {
	return len(o.sent) + len(o.unsent), o.config.Sent + o.config.Unsent
}

// LastDurable returns the durable mark: the highest number that the gate is known to have stored.
func (o *Outbox) LastDurable() uint64 { return o.durable }

// Counters returns the counters.
func (o *Outbox) Counters() OutboxCounters { return o.counters }

// last returns the highest number assigned.
func (o *Outbox) last() uint64 { return o.durable + uint64(len(o.sent)) }

// hasRoom reports whether there is an unsent entry that may be sent.
func (o *Outbox) hasRoom() bool {
	return len(o.unsent) > 0 && len(o.sent) < o.config.Sent && (len(o.sent) == 0 || !o.exceedsMemory(o.sent))
}

// numberNext assigns the next number to the oldest unsent entry. It returns false if there is none, or no room.
func (o *Outbox) numberNext() bool {
	if !o.hasRoom() {
		return false
	}
	e := o.unsent[0]
	e.N = o.last() + 1
	o.unsent[0] = nil
	o.unsent = o.unsent[1:]
	o.sent = append(o.sent, e)
	return true
}

// resendAll restarts sending after the durable mark.
func (o *Outbox) resendAll(now time.Duration) { o.cursor, o.wanted, o.progressAt = o.durable+1, 0, now }
