package sim

import (
	"cmp"
	"slices"
	"time"
)

// rankShift is the position of the rank in item.order.
const rankShift = 48

// item is one entry of the schedule: its ticket's owner runs at due, in order of rank and then arrival.
type item struct {
	due time.Duration
	// Rank (the lowest runs first) in the upper 16 bits; below it the arrival number, which counts the items scheduled.
	order  uint64
	gen    uint32 // the item is stale unless this is also the ticket's gen
	ticket *ticket
}

// ticket is the part of a task or callback by which it is scheduled. An item is stale once its ticket has a
// later gen: that is cheaper than removing the item from the heap.
type ticket struct {
	gen      uint32
	pending  bool     // an item of this gen is in the heap
	cause    uint64   // the event that caused the item
	task     *task    // either a task that resumes,
	callback callback // or a callback
}

// callback is an action outside the tasks that runs at a virtual time.
type callback interface{ fire() }

func (a *item) arrival() uint64 { return a.order & (1<<rankShift - 1) }

func (a *item) before(b *item) bool {
	return a.due < b.due || a.due == b.due && a.order < b.order
}

// schedule is a binary heap of items, earliest first. Its root may be a hole that pop has left: a task that has run
// usually schedules itself again, and its new item then sifts down from the root instead of up from the end.
type schedule struct {
	items []item
	hole  bool // items[0] has been popped, and is not replaced yet
	stale int  // the number of stale items in the heap
}

//go:norace
func (s *schedule) push(it item) {
	if s.hole {
		s.hole = false
		s.sink(it)
		return
	}
	i := len(s.items)
	s.items = append(s.items, it)
	for i > 0 {
		parent := (i - 1) / 2
		if !it.before(&s.items[parent]) {
			break
		}
		s.items[i] = s.items[parent]
		i = parent
	}
	s.items[i] = it
}

// pop removes and returns the earliest item; the schedule must not be empty.
//
//go:norace
func (s *schedule) pop() item {
	s.fillHole()
	s.hole = true
	return s.items[0]
}

// first returns the earliest item, stale or not, or nil.
//
//go:norace
func (s *schedule) first() *item {
	s.fillHole()
	if len(s.items) == 0 {
		return nil
	}
	return &s.items[0]
}

// wouldBeFirst reports whether an item would come before all items in the schedule.
//
//go:norace
func (s *schedule) wouldBeFirst(it *item) bool {
	if !s.hole {
		return len(s.items) == 0 || it.before(&s.items[0])
	}
	for i := 1; i <= 2 && i < len(s.items); i++ {
		if !it.before(&s.items[i]) {
			return false
		}
	}
	return true
}

// secondTask returns the task that is due next, after the popped item; nil if the next item is not a task's.
func (s *schedule) secondTask() *task {
	if len(s.items) < 3 {
		return nil
	}
	next := &s.items[1]
	if s.items[2].before(next) {
		next = &s.items[2]
	}
	return next.ticket.task
}

// fillHole fills the hole with the last item.
//
//go:norace
func (s *schedule) fillHole() {
	if !s.hole {
		return
	}
	s.hole = false
	last := len(s.items) - 1
	it := s.items[last]
	s.items[last].ticket = nil
	s.items = s.items[:last]
	if last > 0 {
		s.sink(it)
	}
}

// sink puts an item at the root, and sifts it down to where it belongs.
//
//go:norace
func (s *schedule) sink(it item) {
	items := s.items
	i := 0
	for {
		child := 2*i + 1
		if child >= len(items) {
			break
		}
		if right := child + 1; right < len(items) && items[right].before(&items[child]) {
			child = right
		}
		if !items[child].before(&it) {
			break
		}
		items[i] = items[child]
		i = child
	}
	items[i] = it
}

// removeStale removes stale items once they are half of the heap, so that cancelled timeouts do not dominate it.
func (s *schedule) removeStale() {
	if s.stale < 64 || s.stale < len(s.items)/2 {
		return
	}
	s.rebuild(s.live())
}

// live removes the stale items and returns the others, in no order, for rebuild.
func (s *schedule) live() []item {
	s.fillHole()
	s.items = slices.DeleteFunc(s.items, func(it item) bool { return it.gen != it.ticket.gen })
	s.stale = 0
	return s.items
}

// rebuild turns items, which share the schedule's array, into a heap again.
func (s *schedule) rebuild(items []item) {
	s.items = items[:0]
	for _, it := range items { // safe in place: push never writes beyond the item that was just read
		s.push(it)
	}
}

// hasEarlier reports whether a pending item is due by limit, and has an arrival number of at most arrival.
func (s *schedule) hasEarlier(arrival uint64, limit time.Duration) bool {
	return slices.ContainsFunc(s.items, func(it item) bool {
		return it.gen == it.ticket.gen && it.ticket.pending && it.arrival() <= arrival && it.due <= limit
	})
}

// reschedule replaces the due time of each item by the result of dueNow, in the order in which the items were
// scheduled.
func (s *schedule) reschedule(dueNow func(t *ticket, due time.Duration) time.Duration) {
	items := s.live()
	slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.arrival(), b.arrival()) })
	for i := range items {
		items[i].due = dueNow(items[i].ticket, items[i].due)
	}
	s.rebuild(items)
}
