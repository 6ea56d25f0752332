package linear

import (
	"cmp"
	"math"
	"slices"
)

// scheduleRegister orders the operations of a register and gives each a time, by the zones of Gibbons and Korach
// ("Testing Shared Memories", 1997). A write and its reads follow each other without another write between them, so
// only the values need an order. The zone of a value is the interval between the first end and the last call of its
// operations.
//
// Value a must precede value b if an operation of a ends before an operation of b is called. Unless b must also precede
// a, which no order allows, the zone of a then sorts before the zone of b. So if any valid order exists, the order of
// the zones places every operation before its deadline, the latest time at which it may take effect.
func (h grouped) scheduleRegister() (placed []placement, ok bool) {
	type zone struct {
		*value
		from, to int64 // the first end and the last call of the value's operations, in ascending order
	}
	zones := make([]zone, 0, len(h.values))
	for i := range h.values {
		v := &h.values[i]
		if v.write.optional && len(v.reads) == 0 {
			continue
		}
		firstEnd, lastCall := v.write.deadline(), v.write.call
		for _, read := range v.reads {
			firstEnd, lastCall = min(firstEnd, read.end), max(lastCall, read.call)
		}
		zones = append(zones, zone{v, min(firstEnd, lastCall), max(firstEnd, lastCall)})
	}
	slices.SortFunc(zones, func(a, b zone) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })

	at := int64(math.MinInt64)
	place := func(operations ...*operation) {
		for _, op := range operations {
			at = max(at, op.call)
			placed = append(placed, placement{op: op, at: at, deadline: op.deadline()})
		}
	}
	place(h.emptyReads...) // the reads that have seen the initial value
	for _, z := range zones {
		place(z.write)
		place(z.reads...)
	}
	for _, read := range h.lostReads { // A read whose response was lost fits anywhere.
		if !read.optional {
			placed = append(placed, placement{op: read, at: read.call, deadline: read.end})
		}
	}
	return placed, true
}
