// Package logqueue lets a program log without waiting for a full pipe, a stopped terminal or a hanging disk.
//
// A goroutine writes what is queued, in order. A write that finds the queue full is dropped as a whole. In place of
// dropped writes, the output gets a mark: a short text with their number.
//
// Not promised: that queued writes survive a process that is killed, or that exits without [Queue.Flush].
//
//simvet:outside it writes to the files of a real process
package logqueue

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	maxBytes = 4 << 20
	// itemBytes is about how much memory a write takes besides its text.
	itemBytes = 64
	// maxStall is how long Flush waits for an output that accepts no data.
	maxStall = 2 * time.Second
)

// Queue holds the pending writes to one or more outputs. The zero value is empty. It is safe for concurrent use.
type Queue struct {
	mu       sync.Mutex
	items    []*item // items[0] is being written
	bytes    int
	progress chan struct{} // closed when items[0] has been written; nil while the queue is empty
	lossless bool          // set by KeepAll
}

// item is one queued write, or a gap: a count of consecutive writes that were dropped.
type item struct {
	to      *output
	text    []byte
	dropped int
}

type output struct {
	queue   *Queue
	file    io.Writer
	mark    func(dropped int) string
	gap     *item // the newest item of this output, if that is a gap which can still grow; guarded by the queue's lock
	missing int   // writes that were dropped or have failed, and have no mark yet; owned by the writing goroutine
}

// Writer returns a writer that queues its writes to file, and never waits or fails. mark returns the text that stands
// for dropped writes.
func (q *Queue) Writer(file io.Writer, mark func(dropped int) string) io.Writer {
	return &output{queue: q, file: file, mark: mark}
}

// Mark returns the text that stands for dropped writes in an output that people read.
func Mark(dropped int) string {
	return fmt.Sprintf("windtunnel: %d messages are missing here: this output did not take them\n", dropped)
}

func (o *output) Write(text []byte) (int, error) {
	q := o.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.lossless || q.bytes+len(text) <= maxBytes:
		o.gap = nil
		q.add(&item{to: o, text: bytes.Clone(text)})
	case o.gap == nil:
		o.gap = &item{to: o, dropped: 1}
		q.add(o.gap)
	default:
		o.gap.dropped++
	}
	return len(text), nil
}

// add is called under the lock.
func (q *Queue) add(it *item) {
	q.items, q.bytes = append(q.items, it), q.bytes+itemBytes+len(it.text)
	if q.progress == nil {
		q.progress = make(chan struct{})
		go q.drain()
	}
}

// drain writes until the queue is empty.
func (q *Queue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.items) > 0 {
		it := q.items[0]
		if it.to.gap == it {
			it.to.gap = nil
		}
		q.mu.Unlock()
		it.write()
		q.mu.Lock()
		q.items[0] = nil
		q.items, q.bytes = q.items[1:], q.bytes-itemBytes-len(it.text)
		close(q.progress)
		q.progress = make(chan struct{})
	}
	q.progress = nil
}

func (it *item) write() {
	o := it.to
	o.missing += it.dropped
	if o.missing > 0 {
		if _, err := io.WriteString(o.file, o.mark(o.missing)); err == nil {
			o.missing = 0
		}
	}
	if len(it.text) > 0 {
		if _, err := o.file.Write(it.text); err != nil {
			o.missing++
		}
	}
}

// KeepAll lifts the queue's bound, and makes Flush wait for as long as it takes. Call it before writing output that
// must not be lost, such as the program's result.
func (q *Queue) KeepAll() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lossless = true
}

// Flush waits until the queue is empty, or an output has accepted no data for two seconds.
func (q *Queue) Flush() {
	for {
		q.mu.Lock()
		progress, lossless := q.progress, q.lossless
		q.mu.Unlock()
		if progress == nil {
			return
		}
		select {
		case <-progress:
		case <-time.After(maxStall):
			if !lossless {
				return
			}
		}
	}
}
