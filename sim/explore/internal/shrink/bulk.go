package shrink

import (
	"cmp"
	"slices"
)

// Limits of removeBulk. It applies to schedules with more than bulkThreshold choices, which take so long to run that
// shrinking often has time for only a few dozen runs. It ends once at most bulkUntil choices are left. It divides a run
// into bulkParts ranges.
const (
	bulkThreshold = 4096
	bulkUntil     = earlyAbove // 128 choices
	bulkParts     = 16
)

// removeBulk removes most choices of a large schedule in few runs. It first tries keeping only the configuration and
// the faults, then removes whole kinds of choices, beginning with the most frequent one. After that it removes ranges
// of the run: all but its end, then quarters, and smaller parts.
func (s *search) removeBulk() {
	// FirstFailing runs schedules until one still fails, makes that one s.best, and returns its index, or -1.
	if s.firstFailing([]schedule{s.best}) < 0 {
		return
	}
	if s.firstFailing([]schedule{s.best.where(entry.isConfigOrFault)}) >= 0 {
		return
	}
	byKind := groupBy(s.best, func(e entry) kind { return e.stream.kind })
	slices.SortStableFunc(byKind, func(a, b schedule) int { return cmp.Compare(len(b), len(a)) })
	for _, group := range byKind {
		if len(group) > len(s.best)/bulkParts {
			s.firstFailing([]schedule{s.best.without(group)})
		}
	}
	for before := 2 * len(s.best); len(s.best) > bulkUntil && len(s.best) <= before*3/4 && !s.isBudgetSpent(); {
		before = len(s.best)
		s.removeBeginning()
		parts := slices.Collect(slices.Chunk(s.inOrder(), max(1, len(s.best)/bulkParts)))
		for size := bulkParts / 4; size > 0; size /= 2 {
			parts = s.removeEach(parts, size)
		}
	}
}

// removeBeginning tries to keep only the last choices of the run: what happens shortly before a failure is its
// most likely cause.
func (s *search) removeBeginning() {
	ordered := s.inOrder()
	for _, kept := range [...]int{bulkParts, 4, 2} {
		first := ordered[len(ordered)-len(ordered)/kept].order
		if s.firstFailing([]schedule{s.best.where(func(e entry) bool { return e.order >= first })}) >= 0 {
			return
		}
	}
}

// inOrder returns the choices in the order in which the run makes them.
func (s *search) inOrder() schedule {
	return slices.SortedStableFunc(slices.Values(s.best), func(a, b entry) int {
		return cmp.Compare(a.order, b.order)
	})
}
