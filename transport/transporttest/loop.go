package transporttest

import (
	"context"
	"sync"

	"github.com/windtunnel/windtunnel/core"
)

// Loop is an in-memory endpoint that receives every message that it sends.
type Loop struct {
	messages chan core.Message
	closed   chan struct{}
	once     sync.Once
}

// NewLoop returns an open endpoint, with room for 1000 messages.
func NewLoop() *Loop {
	return &Loop{messages: make(chan core.Message, 1000), closed: make(chan struct{})}
}

// Addr returns the address at which messages arrive.
func (*Loop) Addr() core.Address { return "a:1" }

// Close ends Send and Recv with core.ErrClosed.
func (l *Loop) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Send sends a message to this endpoint, whatever the address.
func (l *Loop) Send(_ context.Context, to core.Address, m core.Message) error {
	select {
	case <-l.closed:
		return &core.SendError{To: to, Definite: true, Cause: core.ErrClosed}
	default:
	}
	m.Sender = l.Addr()
	l.messages <- m
	return nil
}

// Recv returns the next message.
func (l *Loop) Recv(ctx context.Context) (core.Address, core.Message, error) {
	select {
	case m := <-l.messages:
		return "a", m, nil
	case <-l.closed:
		return "", core.Message{}, core.ErrClosed
	case <-ctx.Done():
		return "", core.Message{}, context.Cause(ctx)
	}
}
