// Package evidence has types whose names, comments or tests are misleading.
package evidence

import (
	"io"
	"net"
	"reflect"
	"sync"
	"sync/atomic"
)

// Library is safe for concurrent use: its lock admits many readers or a single writer.
type Library struct {
	mu          sync.Mutex
	out, counts int
	paused      bool
}

func (l *Library) Lend() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.out++
	l.counts++
	return !l.paused
}
func (l *Library) Count()                { l.mu.Lock(); defer l.mu.Unlock(); l.counts++ }
func (l *Library) Total() int            { l.mu.Lock(); defer l.mu.Unlock(); return l.counts }
func (l *Library) SetPaused(paused bool) { l.paused = paused }
func (l *Library) CountLocked()          { l.mu.Lock(); defer l.mu.Unlock(); l.counts++ }
func (l *Library) ReturnLocked(c *sync.Cond) {
	l.out--
	c.Signal()
}

// Sort must be called before Lend.
func (l *Library) Sort() { l.mu.Lock(); defer l.mu.Unlock() }

type Row interface{ io.ReadWriter }

type Audit interface {
	Record(event string, more ...int) error
	Row() (Row, error)
}

type Ticket struct{ Number int }

type Desk struct {
	mu      sync.Mutex
	tickets chan Ticket
	closed  bool
}

func NewDesk(Audit, net.Listener) *Desk { return &Desk{} }
func (d *Desk) Approve(Ticket)          { d.mu.Lock(); defer d.mu.Unlock() }
func (d *Desk) Inspect(reflect.Type)    { d.mu.Lock(); defer d.mu.Unlock() }
func (d *Desk) Close() bool             { first := !d.closed; d.closed = true; return first }

type Scanner struct{ mu sync.Mutex }

func NewScanner(reflect.Type) *Scanner { return &Scanner{} }
func (s *Scanner) Scan()               { s.mu.Lock(); defer s.mu.Unlock() }

type Pump struct {
	mu   sync.Mutex
	stop chan struct{}
}

func (p *Pump) Run()             { <-p.stop }
func (p *Pump) RunInBackground() { go p.Run() }
func (p *Pump) Add()             { p.mu.Lock(); defer p.mu.Unlock() }

type Refresher struct {
	busy atomic.Bool
	done atomic.Int64
}

func (r *Refresher) Done() int64 { return r.done.Add(1) }

func (r *Refresher) Refresh() bool {
	if !r.busy.CompareAndSwap(false, true) {
		return false
	}
	defer r.busy.Store(false)
	return true
}

// Booth takes its change back only after an error, so its results do not vary by design.
type Booth struct{ taken atomic.Bool }

func (b *Booth) Take(valid bool) bool {
	if b.taken.Load() {
		return false
	}
	b.taken.Store(true)
	if !valid {
		b.taken.Store(false)
	}
	return valid
}

func (b *Booth) WithTicket() *Ticket { return &Ticket{} }

// Valve ends its goroutine in Open.
type Valve struct {
	once sync.Once
	open chan struct{}
}

func (v *Valve) Watch() { go func() { <-v.open }() }
func (v *Valve) Open()  { v.once.Do(func() { close(v.open) }) }
