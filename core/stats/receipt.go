package stats

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// Source is the sender of a stream, the numbered entries of statistics from one attempt. It is one incarnation (one
// start of the process) of one worker.
type Source struct {
	Worker      string
	Incarnation uint64
}

// String returns worker~incarnation, for messages.
func (s Source) String() string { return fmt.Sprintf("%s~%d", s.Worker, s.Incarnation) }

// Fields implements wire.Message.
func (s *Source) Fields(c *wire.Coder) {
	c.String(1, &s.Worker)
	c.Uint64(2, &s.Incarnation)
}

// Result is the result of applying an entry.
type Result uint8

const (
	RefusedMalformed  Result = iota // the entry is invalid, or contradicts earlier ones; the stream is now broken
	RefusedBroken                   // an earlier entry was malformed
	RefusedUnknown                  // the stream was never opened
	RefusedForeign                  // the stream belongs to another worker or incarnation
	RefusedClosed                   // the stream was closed before the entry arrived: refused and counted
	Gap                             // earlier entries, from Receipt.Next on, are missing
	Duplicate                       // applied before
	Applied                         // applied in an open window
	AppliedLate                     // applied in a closed window, which is sent again
	AppliedUnwindowed               // applied in the totals, but in no window
	Results                         // the number of results
)

// Taken reports whether this call applied the entry.
func (r Result) Taken() bool { return r >= Applied && r < Results }

// String returns a short description of the result.
func (r Result) String() string {
	names := [Results]string{
		"refused: malformed", "refused: stream is broken", "refused: unknown stream",
		"refused: not its worker", "refused: closed", "gap", "duplicate",
		"applied", "applied late", "applied unwindowed",
	}
	if r < Results {
		return names[r]
	}
	return fmt.Sprintf("Result(%d)", uint8(r))
}

// Receipt is the response to one entry.
type Receipt struct {
	Result Result
	Next   uint64        // the number of the entry that the stream expects next; 0 if there is no such stream
	Late   time.Duration // how long after its window's end it arrived, if that window was closed; else 0
	Err    error         // why it was refused; nil otherwise
}

// Unwindowed is the reason why an applied entry is in no window.
type Unwindowed uint8

const (
	TooOld            Unwindowed = iota // its window ended longer ago than the maximum age
	TooFarAhead                         // its window starts further ahead than the maximum age
	Dropped                             // its window was dropped
	Ended                               // the job has ended
	Overflow                            // the collector is full, and has only later windows
	UnwindowedReasons                   // the number of reasons
)

// String returns the reason's name as results show it.
func (u Unwindowed) String() string {
	names := [UnwindowedReasons]string{"too_old", "too_far_ahead", "dropped", "ended", "overflow"}
	if u < UnwindowedReasons {
		return names[u]
	}
	return fmt.Sprintf("Unwindowed(%d)", uint8(u))
}
