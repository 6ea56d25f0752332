package trace

import "math/bits"

// blockEvents is the number of consecutive events in a causeBlock.
const blockEvents = 1 << 10

// causeBlock stores, for each of several consecutive events, the ID of the event that caused it, and its lane: the node
// or task to which it happened. So causes can be followed during the run. The block avoids a pointer per event, which
// the garbage collector would scan, and which would keep ended tasks in memory.
type causeBlock struct {
	names  []string // the names of the lanes that occur in the block
	causes [blockEvents]uint64
	lanes  [blockEvents]uint16 // indexes of names
}

// RememberCauses makes the recorder keep the causes of the newest events, for queries during the run. It
// keeps at least the given number of them (1 to 1<<24). The cost is about 12 bytes per event and hardly any time.
// Causes kept before are discarded.
func (r *Recorder) RememberCauses(limit int) {
	limit = min(max(limit, 1), 1<<24)
	r.maxCauses, r.causesAfter = 1<<bits.Len(uint(limit-1)), r.count
	// The oldest and the newest block are partial.
	r.causes, r.block = make([]*causeBlock, r.maxCauses/blockEvents+2), nil
}

// remember stores the cause and the lane of the current event.
func (r *Recorder) remember(cause uint64, lane *Lane) {
	i := r.count % blockEvents
	if i == 0 || r.block == nil {
		r.beginBlock()
	}
	b := r.block
	if int(lane.index) >= len(b.names) || b.names[lane.index] != lane.name {
		lane.index = uint16(len(b.names))
		b.names = append(b.names, lane.name)
	}
	b.causes[i], b.lanes[i] = cause, lane.index
}

// beginBlock makes room for the current event and the following ones. Blocks are allocated only now, because most runs
// have far fewer events than the limit.
func (r *Recorder) beginBlock() {
	at := r.blockOf(r.count)
	if r.causes[at] == nil {
		r.causes[at] = new(causeBlock)
	}
	r.block = r.causes[at]
	r.block.names = r.block.names[:0]
}

func (r *Recorder) blockOf(id uint64) uint64 { return id / blockEvents % uint64(len(r.causes)) }

// Cause returns the ID of the event that caused the event with this ID, and the lane of the event itself. It
// returns 0 and "" if the event is not remembered.
func (r *Recorder) Cause(id uint64) (cause uint64, lane string) {
	if id <= r.causesAfter || id > r.count || r.count-id >= r.maxCauses {
		return 0, ""
	}
	b := r.causes[r.blockOf(id)]
	return b.causes[id%blockEvents], b.names[b.lanes[id%blockEvents]]
}
