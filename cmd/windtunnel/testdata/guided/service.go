// Package guided has bugs that a blind search seldom finds: each needs two events in the right places among thousands.
package guided

import (
	"sync"
	"sync/atomic"
)

// Account loses a fee if that is charged in the middle of an audit.
type Account struct {
	Fixed   bool
	mu      sync.Mutex
	balance int
}

// Add changes the balance and returns it.
func (a *Account) Add(amount int) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.balance += amount
	return a.balance
}

// Audit rounds the balance down to an even number.
func (a *Account) Audit() {
	balance := a.Add(0)
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.Fixed {
		balance = a.balance
	}
	a.balance = balance &^ 1
}

// Session releases its buffer twice if it is closed while a request takes a reference.
type Session struct {
	Fixed      bool
	references int32
	Released   atomic.Int32
}

// NewSession returns a session with one reference.
func NewSession(fixed bool) *Session { return &Session{Fixed: fixed, references: 1} }

// Use takes a reference for a moment, unless the session is closed.
func (s *Session) Use() {
	n := atomic.LoadInt32(&s.references)
	if n == 0 {
		return
	}
	if !s.Fixed {
		atomic.AddInt32(&s.references, 1)
	} else if !atomic.CompareAndSwapInt32(&s.references, n, n+1) {
		return
	}
	s.Close()
}

// Close drops a reference.
func (s *Session) Close() {
	if atomic.AddInt32(&s.references, -1) == 0 {
		s.Released.Add(1)
	}
}
