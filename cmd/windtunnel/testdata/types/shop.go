// Package shop has types for --types. Its module predates generics, and does not require windtunnel.
package shop

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"
)

// Stock has a reader without the lock.
type Stock struct {
	mu    sync.Mutex
	items int
}

func (s *Stock) Add() { s.mu.Lock(); defer s.mu.Unlock(); s.items++ }

func (s *Stock) Items() int {
	return s.items
}

// Door closes its channel twice. It also tries to change a file of its package.
type Door struct{ closed chan struct{} }

func (d *Door) Close() {
	select {
	case <-d.closed:
	default:
		_ = os.WriteFile("written", nil, 0o600)
		time.Sleep(time.Millisecond)
		close(d.closed)
	}
}

// Till has a setter without a lock. It is constructed only if it can start no program and can write to its own folder.
type Till struct {
	mu   sync.Mutex
	name string
}

var probe sync.Once

func NewTill() (_ *Till, err error) {
	probe.Do(func() {
		err = os.WriteFile(os.TempDir()+"/own", nil, 0o600)
		if exec.Command("/bin/true").Run() == nil {
			err = errors.New("a program has run")
		}
	})
	return &Till{}, err
}

func (t *Till) SetName(name string) { t.name = name }
func (t *Till) Name() string        { t.mu.Lock(); defer t.mu.Unlock(); return t.name }

// Printer crashes with some arguments, without any concurrency.
type Printer struct{ mu sync.Mutex }

func (p *Printer) Print(pages int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	go func() { _ = make([]int, pages-100) }()
}

// Safe refuses a guessed argument.
type Safe struct{ mu sync.Mutex }

func NewSafe(code string) (*Safe, error) { return nil, errors.New("wrong code") }
func (s *Safe) Check()                   { s.mu.Lock(); defer s.mu.Unlock() }

// Cart locks its mutex twice.
type Cart struct{ mu sync.Mutex }

func (c *Cart) Empty() { c.mu.Lock(); defer c.mu.Unlock() }
func (c *Cart) Pay()   { c.mu.Lock(); defer c.mu.Unlock(); c.Empty() }

// Belt waits for a reader by design, behind a function value.
type Belt struct {
	mu    sync.Mutex
	write func([]byte) (int, error)
}

func NewBelt() *Belt { _, out := io.Pipe(); return &Belt{write: out.Write} }
func (b *Belt) Put() { b.mu.Lock(); defer b.mu.Unlock(); _, _ = b.write(nil) }

// Depot is too large.
type Depot struct {
	mu   sync.Mutex
	room []byte
}

func NewDepot() *Depot  { return &Depot{room: make([]byte, 20<<20)} }
func (d *Depot) Check() { d.mu.Lock(); defer d.mu.Unlock() }

// Lift is a correct limiter. Calls that come together wait longer than those that follow each other.
type Lift struct {
	mu      sync.Mutex
	waiting time.Duration
}

func (l *Lift) Ride() { time.Sleep(l.add(15 * time.Second)); l.add(-15 * time.Second) }

func (l *Lift) add(d time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting += d
	return l.waiting
}

// Line is correct. Its goroutines end by themselves, some time after a run.
type Line struct{ mu sync.Mutex }

func NewLine() *Line {
	for i := 0; i < 4; i++ {
		go time.Sleep(30 * time.Second)
	}
	return &Line{}
}

func (l *Line) Send()  { l.mu.Lock(); defer l.mu.Unlock() }
func (l *Line) Wait()  { l.Send(); time.Sleep(time.Minute) }
func (l *Line) Close() { l.Send() }

// Alarm leaves a goroutine if Close comes during Ring.
type Alarm struct {
	mu     sync.Mutex
	closed bool
}

func (a *Alarm) isClosed() bool { a.mu.Lock(); defer a.mu.Unlock(); return a.closed }
func (a *Alarm) Close()         { a.mu.Lock(); defer a.mu.Unlock(); a.closed = true }

func (a *Alarm) Ring() {
	if !a.isClosed() && a.isClosed() {
		go func() { <-make(chan int) }()
	}
}

// Orders locks two mutexes in opposite orders. Nothing waits for its channel.
type Orders struct {
	Events      chan string
	stock, sold sync.Mutex
}

func (o *Orders) Sell()   { o.stock.Lock(); o.sold.Lock(); o.sold.Unlock(); o.stock.Unlock() }
func (o *Orders) Refund() { o.sold.Lock(); o.stock.Lock(); o.stock.Unlock(); o.sold.Unlock() }
