// Added to package net by windtunnel: TCP writes that arrive in two parts.
//
// TCP carries a long write in several segments, and a read returns those that have arrived. A write that fits into one
// segment is never split here: many tests read a few bytes with one Read, which works on every real network.

package net

import (
	shm "internal/goos"
	_ "unsafe"
)

//go:linkname seededSplit runtime.seededSplit
func seededSplit() uint8

//go:linkname seededShortRead runtime.seededShortRead
func seededShortRead(got, whole int)

// memorySegmentSize is the number of bytes in a full TCP segment on Ethernet, with timestamps.
const memorySegmentSize = 1448

// memorySplits has the positions in an in-memory TCP stream at which a read ends although more data follows.
type memorySplits struct {
	arrived   int64   // the position of the end of the queue's data
	positions []int64 // ascending
}

// arrive appends the bytes of one write to the queue's unread data. The caller holds the queue's lock.
func (q *memoryQueue) arrive(p []byte, overTCP bool) {
	if overTCP && len(p) > memorySegmentSize {
		if first := memoryFirstPart(len(p), seededSplit()); first < len(p) {
			if q.splits == nil {
				q.splits = &memorySplits{}
			}
			q.splits.positions = append(q.splits.positions, q.splits.arrived+int64(first))
		}
	}
	if q.splits != nil {
		q.splits.arrived += int64(len(p))
	}
	q.data = append(q.data, p...)
}

// memoryFirstPart returns how many bytes of a write of several segments arrive first.
func memoryFirstPart(size int, split uint8) int {
	boundaries := (size - 1) / memorySegmentSize
	switch split {
	case shm.SplitFirst:
		return memorySegmentSize
	case shm.SplitMiddle:
		return (boundaries + 1) / 2 * memorySegmentSize
	case shm.SplitLast:
		return boundaries * memorySegmentSize
	}
	return size
}

// readable returns how many bytes a read into a buffer of the given size gets. The caller holds the queue's lock.
func (q *memoryQueue) readable(size int) int {
	s, whole := q.splits, min(size, len(q.data))
	if s == nil {
		return whole
	}
	next := s.arrived - int64(len(q.data))
	for len(s.positions) > 0 && s.positions[0] <= next {
		s.positions = s.positions[1:]
	}
	if len(s.positions) == 0 || s.positions[0]-next >= int64(whole) {
		return whole
	}
	got := int(s.positions[0] - next)
	seededShortRead(got, whole)
	return got
}
