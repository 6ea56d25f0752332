// Package eventqueue has the virtual clock of a cluster, and the actions that its host has planned.
//
// The network and the faults plan events. The event loop of package nodes runs them between windows, the intervals of
// virtual time in which nodes run, and advances the clock itself for each window. An event that is planned for the past
// runs late: the clock never goes back. A Queue belongs to one goroutine.
//
//simvet:outside it is a part of the host of other processes
package eventqueue

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// Never is a time later than any event.
const Never = math.MaxInt64

// Queue runs events in the order of their times, and events with equal times in the order in which they were planned.
type Queue struct {
	Now    int64  // virtual time, in ns since 1970
	Step   uint64 // number of the current step of the run: an event, or a window in which nodes run
	events []*Event
}

// Event is an action of the host: a fault, a timeout, or what a test has asked for. No node runs during it.
type Event struct {
	at int64
	do func()
}

// Passed returns the virtual time since the run began.
func (q *Queue) Passed() time.Duration { return time.Duration(q.Now - shm.Epoch) }

// After plans a call of do when some time has passed.
func (q *Queue) After(d time.Duration, do func()) { q.At(q.Now+int64(d), do) }

// At plans a call of do at a moment.
func (q *Queue) At(t int64, do func()) *Event {
	i, _ := slices.BinarySearchFunc(q.events, t+1, func(e *Event, t int64) int { return cmp.Compare(e.at, t) })
	q.events = slices.Insert(q.events, i, &Event{t, do})
	return q.events[i]
}

// Cancel removes an event, if it is planned.
func (q *Queue) Cancel(e *Event) {
	q.events = slices.DeleteFunc(q.events, func(o *Event) bool { return o == e })
}

// Next returns the time of the first event, or Never.
func (q *Queue) Next() int64 {
	if len(q.events) == 0 {
		return Never
	}
	return q.events[0].at
}

// RunNext advances the clock to the first event, and runs it.
func (q *Queue) RunNext() {
	e := q.events[0]
	q.events, q.Now = q.events[1:], max(q.Now, e.at)
	e.do()
}
