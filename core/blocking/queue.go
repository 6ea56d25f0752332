package blocking

import (
	"context"
	"errors"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// ErrClosed says that a queue is closed: it accepts no more items, or has none left.
var ErrClosed = errors.New("queue closed")

// Queue is a bounded queue between tasks. The items of one task are taken in the order in which it put them.
type Queue[T any] struct {
	env   core.Env
	bound int

	mu      leaf.Guard   // a mutex that also reports to the race detector
	order   leaf.Channel // for the race detector: a put happens before the take of its item
	closing leaf.Edge    // for the race detector: Close happens before ErrClosed is returned
	items   []T
	closed  bool
	putters waitQueue
	takers  waitQueue
}

// NewQueue returns a queue that holds up to bound items (at least 1).
func NewQueue[T any](env core.Env, bound int) *Queue[T] {
	return &Queue[T]{env: env, bound: max(bound, 1)}
}

// Put waits for room and adds an item. It returns ErrClosed if the queue is closed, or context.Cause(ctx) when
// ctx ends; in both cases the item was not added.
func (q *Queue[T]) Put(ctx context.Context, item T) error {
	_, err := await(ctx, q.env, "put", []Case{q.Putting(item)})
	return err
}

// Take waits for an item. It returns ErrClosed when the queue is closed and empty, or context.Cause(ctx) when ctx
// ends.
func (q *Queue[T]) Take(ctx context.Context) (item T, err error) {
	_, err = await(ctx, q.env, "take", []Case{q.Taking(&item)})
	return item, err
}

// TryPut adds an item if there is room now. It returns ErrClosed if the queue is closed.
func (q *Queue[T]) TryPut(item T) (ok bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		q.mu.Acquire(&q.closing)
		return false, ErrClosed
	case len(q.items) == q.bound:
		return false, nil
	}
	q.items = append(q.items, item)
	q.mu.Send(&q.order, q.bound)
	q.takers.wake()
	return true, nil
}

// TryTake returns the oldest item if there is one now. It returns ErrClosed when the queue is closed and
// empty.
func (q *Queue[T]) TryTake() (item T, ok bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case len(q.items) > 0:
		var zero T
		item, q.items[0] = q.items[0], zero
		q.items = q.items[1:]
		q.mu.Receive(&q.order)
		q.putters.wake()
		return item, true, nil
	case q.closed:
		q.mu.Acquire(&q.closing)
		return item, false, ErrClosed
	}
	return item, false, nil
}

// Close makes every later Put fail. Take fails once the queue is empty. Calling Close again does nothing.
func (q *Queue[T]) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closing.Release()
	}
	q.closed = true
	q.wake()
}

// Len returns the number of items in the queue.
func (q *Queue[T]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items)
}

// wake notifies tasks that can proceed. The caller holds the lock.
func (q *Queue[T]) wake() {
	if q.closed || len(q.items) < q.bound {
		q.putters.wake()
	}
	if q.closed || len(q.items) > 0 {
		q.takers.wake()
	}
}

// Putting returns a Case, for Select, that adds an item.
func (q *Queue[T]) Putting(item T) Case { return putting[T]{q, item} }

// Taking returns a Case, for Select, that takes an item and stores it in *into. If another case is chosen, *into is
// unchanged.
func (q *Queue[T]) Taking(into *T) Case { return taking[T]{q, into} }

type putting[T any] struct {
	queue *Queue[T]
	item  T
}

func (p putting[T]) attempt() (bool, error) {
	ok, err := p.queue.TryPut(p.item)
	return ok || err != nil, err
}

func (p putting[T]) enlist(signal core.Signal) { p.queue.enlist(&p.queue.putters, signal) }
func (p putting[T]) leave(signal core.Signal)  { p.queue.leave(&p.queue.putters, signal) }

type taking[T any] struct {
	queue *Queue[T]
	into  *T
}

func (t taking[T]) attempt() (bool, error) {
	item, ok, err := t.queue.TryTake()
	if ok {
		*t.into = item
	}
	return ok || err != nil, err
}

func (t taking[T]) enlist(signal core.Signal) { t.queue.enlist(&t.queue.takers, signal) }
func (t taking[T]) leave(signal core.Signal)  { t.queue.leave(&t.queue.takers, signal) }

// enlist adds the signal of a waiting task to a wait queue.
func (q *Queue[T]) enlist(l *waitQueue, signal core.Signal) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l.enlist(signal)
}

// leave removes a signal from a wait queue, and passes on a wake-up that its task may not have used.
func (q *Queue[T]) leave(l *waitQueue, signal core.Signal) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l.leave(signal)
	q.wake()
}
