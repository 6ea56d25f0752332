package shm

// SplitGroups is the number of groups to which the long TCP writes that a process receives are assigned round-robin.
// All writes of a group are split in the same way, so shrinking can leave the other groups whole.
const SplitGroups = 8

// The places at which a TCP write of several segments is split. Zero leaves it whole.
const (
	SplitFirst  = 1 + iota // after its first segment
	SplitMiddle            // after half of its segments
	SplitLast              // before its last segment
)

// MaxShortReads is the number of short reads that a process records.
const MaxShortReads = 8

// ShortRead is a read that has ended where a write was split. Of its Point, only the stack in Text is set.
type ShortRead struct {
	Point
	Got, Whole uint64 // bytes that the read has returned, and would have returned without the split
}
