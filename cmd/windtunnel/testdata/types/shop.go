// Package shop has types for --types. Its module is older than generics, and does not require windtunnel.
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

// Till is correct, but only if it can start no program and can write to its own folder.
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

// Scanner needs a value that no test shows.
type Scanner struct {
	mu sync.Mutex
	in io.Reader
}

func NewScanner(in io.Reader) *Scanner { return &Scanner{in: in} }
func (s *Scanner) Scan()               { s.mu.Lock(); defer s.mu.Unlock(); _, _ = s.in.Read(nil) }

// Safe refuses a guessed argument.
type Safe struct{ mu sync.Mutex }

func NewSafe(code string) (*Safe, error) { return nil, errors.New("wrong code") }
func (s *Safe) Check()                   { s.mu.Lock(); defer s.mu.Unlock() }
