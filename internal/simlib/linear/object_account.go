package linear

import (
	"cmp"
	"slices"
	"sort"

	"github.com/windtunnel/windtunnel/sim/explore"
)

const (
	// maxSearched is the longest part of the history of an Object (a register or a queue) for which Explain tries the
	// backtracking search before sorting. Unlike sorting, the search also finds the states of the object, and can
	// follow the observed effects of a history that is not linearizable.
	maxSearched = 200
	// maxSorts limits the work of explaining one contradiction to the cost of sorting the whole part this many times.
	maxSorts = 100
	// maxNearby is how many written values are tried as the response that a wrong read should have had.
	maxNearby = 12
)

// explain finds a linearization of one part of a history, such as the operations on one key, or else the operations
// that contradict each other. It sorts the operations instead of searching. ok is false if the part needs a search, or
// if s is nil.
func (s *sorter) explain(operations []operation) (part Part, ok bool) {
	if s == nil {
		return part, false
	}
	order, judgement := s.decide(operations)
	switch judgement {
	case explore.Undecided:
		return part, false
	case explore.Linearizable:
		return newPart(operations, finding{whole: true, order: copies(s.followEffects(operations, order))}), true
	}
	blocked := s.firstUnexplained(operations)
	m := &model{sorter: s, trialsLeft: maxTrials + maxSorts*len(operations)}
	history := m.subhistoryBefore(operations, blocked)
	if order, judgement = s.sort(history.withoutSubject().operations); judgement == explore.Undecided {
		return part, false
	}
	// Cut the order at the first dequeue whose response came later, because it may disagree with that response. Such an
	// operation is optional (the order may leave it out), but not lost (without any response).
	known := slices.IndexFunc(order, func(op *operation) bool {
		return op.optional && !op.lost && s.Access(op.input, op.output).Kind == Read
	})
	if known < 0 {
		known = len(order)
	}
	part = newPart(operations, finding{order: copies(order[:known])})
	part.Broken = history.contradiction(s.nearbyValues(order))
	return part, true
}

func copies(order []*operation) []operation {
	all := make([]operation, len(order))
	for i, op := range order {
		all[i] = *op
	}
	return all
}

// followEffects returns an order in which each operation happens at the moment at which the simulator saw it take
// effect. If that is no linearization, it returns the given order.
func (s *sorter) followEffects(operations []operation, order []*operation) []*operation {
	if !slices.ContainsFunc(operations, func(op operation) bool { return op.effect != 0 }) {
		return order
	}
	narrowed := slices.Clone(operations)
	for i := range narrowed {
		if op := &narrowed[i]; op.call < op.effect && op.effect <= op.end {
			op.call, op.end = op.effect, op.effect
		}
	}
	slices.SortFunc(narrowed, byCall)
	if observed, judgement := s.sort(narrowed); judgement == explore.Linearizable {
		return observed
	}
	return order
}

// firstUnexplained returns the operation at whose end the history stops having an order. The history must not be
// linearizable.
func (s *sorter) firstUnexplained(operations []operation) *operation {
	byEnd := slices.Clone(operations)
	slices.SortFunc(byEnd, func(a, b operation) int { return cmp.Compare(a.end, b.end) })
	return &byEnd[sort.Search(len(byEnd)-1, func(i int) bool {
		_, judgement := s.sort(calledBefore(operations, byEnd[i].end))
		return judgement == explore.NotLinearizable
	})]
}

// nearbyValues returns candidates for the response of a read at the end of an order: the last values of a register, or
// the values around the head of a queue that nobody has received; and the blank value, which a read returns before the
// first write.
func (s *sorter) nearbyValues(order []*operation) []any {
	var written []any
	received := map[any]bool{}
	for _, op := range order {
		switch access := s.Access(op.input, op.output); {
		case access.Kind == Write:
			written = append(written, access.Value)
		case access.Kind == Read && s.IsQueue && !op.optional:
			received[access.Value] = true
		}
	}
	head := len(written)
	for s.IsQueue && head > 0 && !received[written[head-1]] {
		head--
	}
	before := slices.DeleteFunc(slices.Clone(written[:head]), func(v any) bool { return received[v] })
	slices.Reverse(before)
	behind := written[head:]
	return slices.Concat(before[:min(len(before), maxNearby)], behind[:min(len(behind), maxNearby)], []any{s.blank})
}

// dropValues shrinks the history by removing all operations of a value at once, as long as the remaining operations
// still contradict the unexplained response. It tries half of the values first, then fewer. A queue's enqueue and
// dequeue may be far apart, and neither can be removed alone.
func (c subhistory) dropValues() subhistory {
	// Reads of the blank value, and reads without a response, depend on no write: each is a group of its own.
	groups, groupOf, count := map[any]int{}, map[int]int{}, 0
	for _, op := range c.operations {
		access := c.sorter.Access(op.input, op.output)
		group, known := groups[access.Value]
		if isAlone := access.Kind == LostRead || access.Value == c.sorter.blank; isAlone || !known {
			group, count = count, count+1
			groups[access.Value] = group
		}
		groupOf[op.index] = group
	}
	for size := (count + 1) / 2; size > 0; size /= 2 {
		var left []int
		for _, op := range c.operations {
			left = append(left, groupOf[op.index])
		}
		slices.Sort(left)
		for chunk := range slices.Chunk(slices.Compact(left), size) {
			if c.trialsLeft < 0 {
				return c
			}
			smaller := c
			smaller.operations = slices.DeleteFunc(slices.Clone(c.operations), func(op operation) bool {
				group := groupOf[op.index]
				return chunk[0] <= group && group <= chunk[len(chunk)-1] && group != groupOf[c.subjectIndex]
			})
			if len(smaller.operations) < len(c.operations) && smaller.contradicts() {
				c = smaller
			}
		}
	}
	return c
}

// keptInQueue returns a filter for the operation whose response is unexplained and, in a queue, the other operations
// with its value. Without them, a value that was dequeued twice would look like one that was never enqueued.
func (c subhistory) keptInQueue() func(operation) bool {
	valueOf := func(op operation) any { return c.sorter.Access(op.input, op.output).Value }
	value := valueOf(c.subjectOperation())
	return func(op operation) bool {
		return c.isSubject(op) || c.sorter.IsQueue && value != c.sorter.blank && valueOf(op) == value
	}
}
