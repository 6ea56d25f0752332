// Package reach has types whose bugs need a special value or argument.
package reach

import (
	"net"
	"net/http"
	"sync"
	"time"
)

type Log struct {
	mu     sync.Mutex
	fields []any
}

func NewLog() *Log { return &Log{} }

func (l *Log) WithColor(bool) *Log { l.mu.Lock(); defer l.mu.Unlock(); return l }

func (l *Log) With(fields ...any) *Log {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &Log{fields: append(l.fields, fields...)}
}

type Policy interface{ Allows() bool }
type always struct{}

func (always) Allows() bool { return true }
func NewAlways() *always    { return &always{} }

type Entry interface{ Drop() }
type entry struct{ table *Table }

func (e entry) Drop() { e.table.Put("") }

type Table struct {
	mu    sync.RWMutex
	times map[string]time.Time
	hits  int
}

func NewTable(Policy) *Table { return &Table{times: map[string]time.Time{}} }

func (t *Table) Put(key string) Entry {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.put(key)
	return entry{t}
}

func (t *Table) put(key string)            { t.times[key] = time.Now() }
func (t *Table) Each(func(string) error)   { t.mu.RLock(); defer t.mu.RUnlock(); _ = t.times }
func (t *Table) All() map[string]time.Time { t.mu.RLock(); defer t.mu.RUnlock(); return t.times }
func (t *Table) Hit()                      { t.mu.RLock(); defer t.mu.RUnlock(); t.hits++ }
func (t *Table) Len() int                  { t.mu.RLock(); t.mu.RUnlock(); return len(t.times) }
func (t *Table) Merge(other *Table)        { t.mu.Lock(); defer t.mu.Unlock(); other.Each(nil) }

// Raw returns the underlying map.
func (t *Table) Raw() map[string]time.Time { t.mu.RLock(); defer t.mu.RUnlock(); return t.times }

type Counter struct{ requests, limit int }

func (c *Counter) SetLimit(limit int)                           { c.limit = limit }
func (c *Counter) ServeHTTP(http.ResponseWriter, *http.Request) { c.requests++ }

type Session struct {
	mu   sync.Mutex
	done chan struct{}
}

func NewSession(conn net.Conn, window float64) *Session { return &Session{} }

func (s *Session) Start() { time.AfterFunc(time.Second, func() { s.Send() }) }
func (s *Session) Send()  { s.mu.Lock(); defer s.mu.Unlock() }

func (s *Session) KeepAlive() {
	select {
	case <-s.done:
	case <-time.After(time.Hour):
	}
}

type Meter struct {
	mu    sync.Mutex
	began time.Time
}

func NewMeter(read func(done chan bool) int) *Meter { return &Meter{} }

func (m *Meter) Age() float64 { m.mu.Lock(); defer m.mu.Unlock(); return time.Since(m.began).Seconds() }

type Bus struct {
	mu      sync.Mutex
	events  chan int
	waits   bool
	pending int
}

// SetWaiting must be called before Send.
func (b *Bus) SetWaiting()                    { b.waits = true }
func (b *Bus) Pipe()                          { b.SetWaiting(); b.pending = 0 }
func (b *Bus) Subscribe() (<-chan int, error) { return b.events, nil }
func (b *Bus) Send(Policy)                    { b.mu.Lock(); defer b.mu.Unlock(); b.pending++ }
func (b *Bus) Len() int                       { return b.pending }
func (b *Bus) Empty() bool                    { return b.pending == 0 }
func (b *Bus) Close()                         { close(b.events) }
