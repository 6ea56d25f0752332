package blocking

import (
	"context"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/leaf"
)

// Case is an operation that Select can wait for, made by Queue.Putting or Queue.Taking. It may be reused.
type Case interface {
	// attempt performs the operation if it can proceed now, or returns the reason why it never can.
	attempt() (done bool, err error)
	// enlist registers signal to be notified when an attempt may succeed, until leave.
	enlist(signal core.Signal)
	// leave removes signal, and passes on a notification that was not used.
	leave(signal core.Signal)
}

// Select waits until one of the cases can proceed, performs only that case, and returns its index. If several can
// proceed, it chooses the first in argument order, so cases that must not starve, such as a stop, belong first. With
// ErrClosed, the index identifies the case whose queue is closed. If ctx ends first, the index is -1 and err is
// context.Cause(ctx).
func Select(ctx context.Context, env core.Env, cases ...Case) (index int, err error) {
	return await(ctx, env, "select", cases)
}

// TrySelect performs the first case that can proceed now, or returns -1. It never waits.
func TrySelect(cases ...Case) (index int, err error) {
	for i, c := range cases {
		if done, err := c.attempt(); done {
			return i, err
		}
	}
	return -1, nil
}

// await implements Select; point names the operation in traces. It registers its signal before it checks the cases, so
// that it is notified of every change after the check. It does not call leave in a deferred call: a task dies only with
// its whole node, and then nobody is left to notify.
func await(ctx context.Context, env core.Env, point string, cases []Case) (int, error) {
	env.Yield(point)
	if i, err := TrySelect(cases...); i >= 0 {
		return i, err
	}
	signal := env.NewSignal()
	for _, c := range cases {
		c.enlist(signal)
	}
	i, err := TrySelect(cases...)
	for i < 0 && err == nil {
		if err = signal.Wait(ctx, core.Forever); err == nil {
			i, err = TrySelect(cases...)
		}
	}
	for _, c := range cases {
		c.leave(signal)
	}
	return i, err
}

// waitQueue is a list of waiting tasks in the order of their arrival. The lock of the structure that it belongs to
// guards it.
//
// Only the first task is notified. It stays first until it leaves, whether it succeeded or not. Then the next one
// is notified if it can proceed. So one notification is enough for any number of items, and none is lost when a
// task gives up.
type waitQueue struct{ signals []core.Signal }

func (l *waitQueue) enlist(signal core.Signal) { l.signals = append(l.signals, signal) }

func (l *waitQueue) leave(signal core.Signal) {
	const long = 64 // Up to this length, removing the head copies the rest, so the array is reused.
	if i := slices.Index(l.signals, signal); i == 0 && len(l.signals) > long {
		l.signals[0], l.signals = nil, l.signals[1:]
	} else if i >= 0 {
		l.signals = slices.Delete(l.signals, i, i+1)
	}
}

func (l *waitQueue) wake() {
	if len(l.signals) > 0 {
		leaf.Wake(l.signals[0])
	}
}
