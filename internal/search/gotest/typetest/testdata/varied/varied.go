// Package varied has types with several configurations, and functions that share variables.
package varied

import (
	"os"
	"sync"
	"time"
)

type Options struct {
	Dir, Table string
	Flush      time.Duration
}

type Store struct {
	mu     sync.RWMutex
	rows   int
	prefix string
}

func Open(o Options) *Store {
	go time.Sleep(o.Flush)
	return &Store{}
}

func (s *Store) Insert(table string) {
	s.mu.Lock()
	if os.WriteFile(table, nil, 0o600) != nil {
		s.mu.Unlock()
		return
	}
	s.rows++ // locked
	s.mu.Unlock()
	s.rows-- // unlocked
}

func (s *Store) Touch() {
	s.mu.RLock()
	defer s.mu.RUnlock()
	s.rows++ // shared
}

func (s *Store) WithPrefix(p string) *Store { c := &Store{}; c.prefix = p; return c }
func (s *Store) Fatal()                     { os.Exit(1) }
func (s *Store) Close()                     {}
func (s *Store) Prefix() string             { return s.prefix }
func Rows(s *Store) int                     { return s.rows }

// Index needs a value that no function of the package returns.
type Index struct{ mu sync.Mutex }

func NewIndex(*Store, os.Signal) *Index { return &Index{} }
func (i *Index) Build()                 { i.mu.Lock(); defer i.mu.Unlock() }

// View depends on the goroutine of its Store.
type View struct{ mu sync.Mutex }

func (s *Store) view() *View { return &View{} }
func (v *View) Scan()        { v.mu.Lock(); defer v.mu.Unlock() }

type Ring interface{ Turn() }
type ring struct{ mu sync.Mutex }

func NewRing(size int) Ring { return Ring(&ring{}) }
func (r *ring) Turn()       { r.mu.Lock(); defer r.mu.Unlock() }

var (
	mu      sync.Mutex
	drivers []string
)

func Register(name string) { mu.Lock(); defer mu.Unlock(); drivers = append(drivers, name) }
func Drivers() int         { return len(drivers) }
func Forget()              { drivers = nil }
