package load

import (
	"fmt"
	"sort"
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// MaxChanges bounds the changes of a plan.
const MaxChanges = 100

// Action is what a Change does.
type Action uint8

const (
	SetRate Action = iota // the rest of the plan has a constant rate; it also ends a pause
	Pause                 // nothing starts, but the time of the plan passes
	Resume                // the load continues as it would without the pause
)

// String returns "rate", "pause" or "resume".
func (a Action) String() string {
	if names := [...]string{"rate", "pause", "resume"}; int(a) < len(names) {
		return names[a]
	}
	return fmt.Sprintf("Action(%d)", uint8(a))
}

// Change changes a plan while it runs. Earlier arrivals keep their instants and their numbers, later arrivals continue
// that numbering, and the end of the plan does not move.
type Change struct {
	At     time.Duration // elapsed time of the plan
	Action Action
	Rate   Rate // the new rate of the whole plan, with SetRate; otherwise zero
}

// Fields implements wire.Message.
func (m *Change) Fields(c *wire.Coder) {
	c.Duration(1, &m.At)
	wire.Enum(c, 2, &m.Action)
	wire.Nested(c, 3, &m.Rate)
}

// validateChanges checks the changes of a plan that is valid otherwise.
func (p Plan) validateChanges() error {
	if len(p.Changes) > MaxChanges {
		return invalid("changes", len(p.Changes), "at most 100")
	}
	earliest := time.Duration(0)
	for _, c := range p.Changes {
		switch {
		case c.At < earliest || c.At >= p.Duration:
			return invalid("change.at", c.At, "within the plan, and not before an earlier change")
		case c.Action > Resume:
			return invalid("change.action", c.Action, "rate, pause or resume")
		case c.Action != SetRate && c.Rate != Rate{}:
			return invalid("change.rate", c.Rate, "none in a pause or at its end")
		case c.Action == SetRate && p.Closed:
			return invalid("change.rate", c.Rate, "none with users")
		case c.Action == SetRate:
			if err := c.Rate.validate(); err != nil {
				return err
			}
		}
		earliest = c.At
	}
	return nil
}

// Changed reports whether the plan has Changes. A changed plan lasts for all of its Duration, even after its last
// arrival, because the next change may add arrivals.
func (p Plan) Changed() bool { return len(p.Changes) > 0 }

// Paused reports whether the last change is a pause.
func (p Plan) Paused() bool { return p.Changed() && p.Changes[len(p.Changes)-1].Action == Pause }

// MaxBefore returns the highest number of arrivals that a worker can have reached before an elapsed time, if it is only
// known to follow the first n changes. It may not have learned of a pause, for example.
func (p Plan) MaxBefore(n int, elapsed time.Duration) uint64 {
	s, end := newSchedule(p), min(elapsed, p.Duration)
	if len(s.pieces) == 0 || end <= 0 {
		return s.due(elapsed - 1) // the number of arrivals before elapsed
	}
	last, highest := s.pieceBefore(end), uint64(0)
	for i := min(n, last); i <= last; i++ {
		highest = max(highest, s.pieces[i].whole(end))
	}
	return s.countInPart(highest) // this worker's share of that many arrivals of the whole plan
}

// afterPause returns the first time, at or after elapsed, that is not in a pause. It is the Duration if the pause has
// no end yet.
func (p Plan) afterPause(elapsed time.Duration) time.Duration {
	paused := false
	for _, c := range p.Changes {
		if c.At > elapsed && !paused {
			return elapsed
		}
		paused, elapsed = c.Action == Pause, max(elapsed, c.At)
	}
	if paused {
		return max(elapsed, p.Duration)
	}
	return elapsed
}

// piece is the part of a schedule from one change to the next. In that interval its arrivals follow the schedule in
// source.
type piece struct {
	begins  time.Duration
	source  *schedule // the schedule of the whole plan at the piece's rate, without changes; nil in a pause
	before  uint64    // arrivals of the whole plan before the piece begins
	skipped uint64    // arrivals of source before the piece begins
}

// piecesOf returns the pieces of an open plan (a plan with a rate, not with users): one before its first change, and
// one after each change.
func piecesOf(p Plan) []piece {
	changes := p.Changes
	p.Changes, p.Shares = nil, nil
	source := newSchedule(p)
	pieces := []piece{{source: source}}
	for i, c := range changes {
		if c.Action == SetRate {
			source = newSchedule(Plan{Rate: c.Rate, Duration: p.Duration, Seed: p.Seed})
		}
		next := piece{begins: c.At, before: pieces[i].whole(c.At)}
		if c.Action != Pause {
			next.source, next.skipped = source, source.whole(c.At)
		}
		pieces = append(pieces, next)
	}
	return pieces
}

// whole counts the arrivals in [0, end) of the whole plan, of which a worker runs only a share, as if p were the last
// piece. end must be at least p.begins.
func (p *piece) whole(end time.Duration) uint64 {
	if p.source == nil {
		return p.before
	}
	return p.before + p.source.whole(end) - p.skipped
}

// pieceBefore returns the index of the last piece that begins before end, which must be positive.
func (s *schedule) pieceBefore(end time.Duration) int {
	return sort.Search(len(s.pieces), func(i int) bool { return s.pieces[i].begins >= end }) - 1
}

// pieceOf returns the piece with arrival n of the whole plan.
func (s *schedule) pieceOf(n uint64) *piece {
	return &s.pieces[sort.Search(len(s.pieces), func(i int) bool { return s.pieces[i].before > n })-1]
}
