// Package deadlines has bugs that need a deadline between two steps, and correct code whose tests expect no timeout.
package deadlines

import (
	"context"
	"sync"
	"time"
)

// Pool lends tokens. If Loses is set, it keeps the token of a caller whose deadline passes at the wrong moment.
type Pool struct {
	Loses  bool
	tokens chan int
	mu     sync.Mutex
}

// NewPool returns a pool with one token.
func NewPool(loses bool) *Pool {
	p := &Pool{Loses: loses, tokens: make(chan int, 1)}
	p.tokens <- 1
	return p
}

// Use borrows the token for a moment.
func (p *Pool) Use(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case token := <-p.tokens:
		p.mu.Lock()
		err := ctx.Err()
		p.mu.Unlock()
		if err == nil || !p.Loses {
			p.tokens <- token
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Free returns the number of tokens in the pool.
func (p *Pool) Free() int { return len(p.tokens) }

// Fetch computes a value within a second. After a timeout, its goroutine can never deliver the value.
func Fetch() (value int, ok bool) {
	result := make(chan int)
	go func() { result <- 1 }()
	select {
	case value = <-result:
		return value, true
	case <-time.After(time.Second):
		return 0, false
	}
}

// Notify sends to a channel, unless the deadline has passed. If it is buggy, it closes the channel at the deadline.
func Notify(ctx context.Context, c chan<- int, buggy bool) {
	if ctx.Err() != nil {
		return
	}
	if buggy {
		defer context.AfterFunc(ctx, func() { close(c) })()
	}
	c <- 1
}

// Watch is the watchdog of a package of test helpers.
func Watch(done <-chan struct{}) {
	select {
	case <-done:
	case <-time.After(5 * time.Second):
		panic("timeout")
	}
}
