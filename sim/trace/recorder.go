package trace

import (
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Lane is the node or task that an event happens to. Its name is hashed once. Recorders that run at the same time must
// not share a Lane.
type Lane struct {
	name  string
	id    uint64
	index uint16 // the index of name in the causeBlock that the lane was last added to
}

// NewLane returns the lane with this name.
func NewLane(name string) Lane { return Lane{name: name, id: choice.HashString(0, name)} }

// Name returns the lane's name.
func (l Lane) Name() string { return l.name }

// All makes a Recorder keep every event.
const All = -1

// Recorder hashes every event of one run, and keeps as many as requested. It is not safe for concurrent use.
type Recorder struct {
	hash   uint64
	count  uint64
	keep   int // All, or the number of last events to keep
	events []Event
	oldest int // index of the oldest event, once the ring buffer is full

	causes      []*causeBlock // a ring with the causes and lanes of the newest events; nil before RememberCauses
	block       *causeBlock   // the block that holds the last event
	maxCauses   uint64        // the number of events that are remembered
	causesAfter uint64        // the ID of the last event before RememberCauses was called

	choices []Choice
	chosen  map[string]int // the index in choices, by the key of a choice
}

// NewRecorder returns a recorder that keeps the last keep events: 0 keeps none, All keeps every event.
func NewRecorder(keep int) *Recorder { return &Recorder{keep: keep} }

// Keeping reports whether events are kept. Text for them is needed only then.
func (r *Recorder) Keeping() bool { return r.keep != 0 }

// Hash returns the hash of all events so far.
func (r *Recorder) Hash() uint64 { return r.hash }

// Count returns the number of events so far. It is also the ID of the last one.
func (r *Recorder) Count() uint64 { return r.count }

// Add hashes an event and returns its ID. cause is the ID of the event that caused it. x and y are details of the
// event; they are only hashed.
//
//go:norace
func (r *Recorder) Add(step uint64, at time.Duration, lane *Lane, kind Kind, cause, x, y uint64) uint64 {
	r.count++
	if r.causes != nil {
		r.remember(cause, lane)
	}
	h := choice.Mix(r.hash^uint64(at), lane.id^uint64(kind)<<56)
	r.hash = choice.Mix(h^cause, step+x*0x9e3779b97f4a7c15+y*0xd6e8feb86659fd93)
	if r.keep != 0 {
		r.push(Event{
			ID: r.count, Step: step, At: at, Lane: lane.name, Kind: kind, Cause: cause, Hash: r.hash,
		})
	}
	return r.count
}

// AddBytes adds bytes to the last event. They are only hashed.
func (r *Recorder) AddBytes(b []byte) {
	r.hash = hashBytes(r.hash, b)
	if last := r.last(); last != nil {
		last.Hash = r.hash
	}
}

// Describe sets the text of the last event. Text is not hashed.
func (r *Recorder) Describe(text string) {
	if last := r.last(); last != nil {
		last.Text = text
	}
}

// Stand sets the call stack of the last event: where its task stood when the event happened.
func (r *Recorder) Stand(stack []uintptr) {
	if last := r.last(); last != nil {
		last.Stack = stack
	}
}

// Log keeps a log line, in order with the events.
func (r *Recorder) Log(step uint64, at time.Duration, lane *Lane, cause uint64, text string) {
	if r.keep != 0 {
		r.push(Event{Step: step, At: at, Lane: lane.name, Kind: Log, Cause: cause, Text: text, Hash: r.hash})
	}
}

// Events returns the kept events, oldest first.
func (r *Recorder) Events() []Event {
	ordered := make([]Event, 0, len(r.events))
	ordered = append(ordered, r.events[r.oldest:]...)
	return append(ordered, r.events[:r.oldest]...)
}

func (r *Recorder) push(e Event) {
	if r.keep == All || len(r.events) < r.keep {
		r.events = append(r.events, e)
		return
	}
	r.events[r.oldest] = e
	r.oldest = (r.oldest + 1) % r.keep
}

func (r *Recorder) last() *Event {
	if len(r.events) == 0 {
		return nil
	}
	if r.oldest == 0 {
		return &r.events[len(r.events)-1]
	}
	return &r.events[r.oldest-1]
}
