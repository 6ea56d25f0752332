package stats

import (
	"iter"
	"slices"
	"sync/atomic"
)

// Shared holds a job's slots, the cumulative counts of each stream, for concurrent readers and writers. A reader gets a
// Snapshot: the state after a whole number of merges, which never changes. The zero value is empty and ready for use.
type Shared struct{ current atomic.Pointer[Snapshot] }

// Snapshot is an immutable set of slots.
type Snapshot struct {
	slots  []*Slot // ascending by stream; the slots are shared between snapshots
	total  Counts
	causes Causes // causes of the arrivals in total; never changed
	merges uint64
	// requests counts the single requests of the arrivals in total, without their times. It is nil unless some arrivals
	// are iterations, which may send several requests. It is never changed.
	requests *Requests
}

// Merge merges all slots in one atomic step. It is safe for concurrent use. It copies a pointer for each stream of
// the job, so merge batches rather than single entries. It keeps no reference to the argument.
func (s *Shared) Merge(slots []Slot) { s.merge(slots, nil, nil) }

func (s *Shared) merge(slots []Slot, causes Causes, requests *Requests) {
	if len(slots) == 0 {
		return
	}
	// The loop only repeats if another merge finished in between.
	for {
		before := s.current.Load()
		if s.current.CompareAndSwap(before, before.merge(slots, causes, requests)) {
			return
		}
	}
}

// Snapshot returns the current state, never nil. It is safe for concurrent use and does not copy.
func (s *Shared) Snapshot() *Snapshot {
	if now := s.current.Load(); now != nil {
		return now
	}
	return &Snapshot{}
}

func (s *Snapshot) merge(slots []Slot, causes Causes, requests *Requests) *Snapshot {
	after := &Snapshot{merges: 1}
	if s != nil {
		after.slots = slices.Clone(s.slots)
		after.total, after.causes, after.merges = s.total, s.causes, s.merges+1
		after.requests = s.requests
	}
	for _, slot := range slots {
		after.join(slot)
	}
	if causes != nil {
		after.causes = causes
	}
	if requests != nil {
		after.requests = requests
	}
	return after
}

func (s *Snapshot) join(slot Slot) {
	i, found := s.search(slot.Stream)
	if !found {
		added := slot // taking &slot would move the argument to the heap in every call
		s.slots = slices.Insert(s.slots, i, &added)
		s.total, _ = s.total.Add(slot.Counts)
		return
	}
	old := *s.slots[i]
	joined := old.Join(slot)
	if joined == old {
		return
	}
	s.slots[i] = &joined
	s.total, _ = s.total.Sub(old.Counts)
	s.total, _ = s.total.Add(joined.Counts)
}

func (s *Snapshot) search(stream Stream) (i int, found bool) {
	return slices.BinarySearchFunc(s.slots, stream, func(slot *Slot, stream Stream) int {
		return slot.Stream.Compare(stream)
	})
}

// Total returns the sum of all slots' counts. A sum over 64 bits would wrap, but the Collector refuses entries that
// would cause that.
func (s *Snapshot) Total() Counts { return s.total }

// Causes returns how the arrivals of Total ended, the most frequent cause first.
func (s *Snapshot) Causes() Causes { return s.causes.Explain(s.total) }

// Requests returns the requests of Total, without their times, or nil if each arrival is one request. They must not be
// changed.
func (s *Snapshot) Requests() *Requests { return s.requests }

// Merges returns how many merges produced this snapshot.
func (s *Snapshot) Merges() uint64 { return s.merges }

// Len returns how many streams have a slot.
func (s *Snapshot) Len() int { return len(s.slots) }

// Find returns a stream's slot, if it has one.
func (s *Snapshot) Find(stream Stream) (slot Slot, ok bool) {
	i, found := s.search(stream)
	if !found {
		return Slot{}, false
	}
	return *s.slots[i], true
}

// All iterates over the slots, ascending by stream.
func (s *Snapshot) All() iter.Seq[Slot] {
	return func(yield func(Slot) bool) {
		for _, slot := range s.slots {
			if !yield(*slot) {
				return
			}
		}
	}
}
