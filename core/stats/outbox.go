package stats

import (
	"fmt"
	"time"
)

// OutboxConfig names the stream of an Outbox, and bounds its entries.
type OutboxConfig struct {
	Stream  Stream
	Windows Config
	// Sent bounds the entries that are sent and not durable: 1 to 1,024.
	Sent int
	// Unsent bounds the entries that wait to be sent, 2 to 1,024; beyond it the two oldest are merged.
	Unsent int
	// Memory bounds the memory of all these entries, in bytes, approximately: half of it is for sent entries, and half
	// for unsent entries. One sent and one unsent entry may always be kept. 0 means no bound.
	Memory int
	// ResendAfter is the time without a new durable entry after which all entries are sent again: 10 ms to 1
	// minute.
	ResendAfter time.Duration
	// Divided is copied to every entry. It means that the worker counts the requests of the warm-up separately; see
	// Entry.
	Divided bool
}

// DefaultOutboxConfig returns a configuration with 64 sent and 64 unsent entries, which are sent again after 2 s.
func DefaultOutboxConfig(stream Stream, windows Config) OutboxConfig {
	return OutboxConfig{Stream: stream, Windows: windows, Sent: 64, Unsent: 64, ResendAfter: 2 * time.Second}
}

// Validate returns an error that names the first field out of bounds.
func (c OutboxConfig) Validate() error {
	if err := c.Stream.Validate(); err != nil {
		return err
	}
	if err := c.Windows.Validate(); err != nil {
		return err
	}
	if c.Sent < 1 || c.Sent > 1024 {
		return fmt.Errorf("%w: outbox: sent is %d, must be 1 to 1024", ErrInvalid, c.Sent)
	}
	if c.Unsent < 2 || c.Unsent > 1024 {
		return fmt.Errorf("%w: outbox: unsent is %d, must be 2 to 1024", ErrInvalid, c.Unsent)
	}
	if c.Memory < 0 {
		return fmt.Errorf("%w: outbox: memory is %d, must be 0 or more", ErrInvalid, c.Memory)
	}
	if c.ResendAfter < 10*time.Millisecond || c.ResendAfter > time.Minute {
		return fmt.Errorf("%w: outbox: resend after is %v, must be 10ms to 1m0s", ErrInvalid, c.ResendAfter)
	}
	return nil
}

// Outbox is the worker's side of one stream. To cut is to turn the counts so far into an entry. The caller does four
// things:
//
//  1. counts: Record, Skip or Absorb, and Advance as the schedule proceeds;
//  2. cuts: Cut when a window has ended (Flush also in the middle of one), and once, when the load has ended,
//     Finish, or Leave when another stream continues with the rest of the schedule;
//  3. sends what Batch returns, and reports with Settle whether that arrived, before it calls Batch again;
//  4. passes on the gate's responses: Durable, Want, Reconnected, Close.
//
// All times are monotonic times of the given clock. At most Sent + Unsent entries are buffered, plus the one that is
// being counted. No count is ever dropped: beyond the bound, entries are merged, which reduces the resolution in
// time. It is not safe for concurrent use.
type Outbox struct {
	config OutboxConfig
	clock  Clock

	k           int64 // the window that is being counted
	tally       Tally // counted in it since the last cut
	cutAt       Time  // Entry.At of the next entry
	cutWindow   int64 // the window of the last cut entry, if anyCut
	anyCut      bool
	total       Counts   // everything counted so far
	position    uint64   // position in the schedule
	cutPosition uint64   // position in the last cut entry
	followed    Followed // which changes of its plan the stream knows, and how far its users have come
	finished    bool     // Finish or Leave was called
	closed      bool     // the gate has closed the stream

	sent       []*Entry // numbered from durable+1, immutable
	unsent     []*Entry // waiting for their numbers
	durable    uint64   // the number of the last entry that the gate has stored
	cursor     uint64   // the next number to send
	batch      batch
	progressAt time.Duration // when an entry last became durable, or sending last restarted
	wanted     uint64        // the number in the last call of Want that had an effect
	counters   OutboxCounters
}

// batch is the batch that Batch returned last.
type batch struct {
	inFlight bool   // Settle was not called for it yet
	first    uint64 // its lowest number
	fresh    uint64 // numbers from here on are new in this batch
}

// OutboxCounters counts events in an Outbox.
type OutboxCounters struct {
	EntriesCut    uint64
	EntriesMerged uint64 // cut entries that were merged into another
	EntriesResent uint64
	Returned      uint64 // entries that were certainly not delivered, and so count as unsent again
	WantsIgnored  uint64 // calls of Want (the gate's hint of a missing entry) for a durable, unsent or repeated number
	AfterFinish   uint64 // arrivals counted after Finish or Leave: they are in no entry
}

// NewOutbox starts a stream at the monotonic time now.
func NewOutbox(config OutboxConfig, clock Clock, now time.Duration) (*Outbox, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	return &Outbox{
		config: config, clock: clock, k: config.Windows.Index(clock.At(now)), cursor: 1, progressAt: now,
	}, nil
}

// Statement is a worker's response when the gate closes a stream: everything that the stream counted, whether the gate
// has applied it or not.
type Statement struct {
	Stream     Stream
	Cumulative Counts
	Position   uint64
}
