// Package choice has types for which the first construction or the first role would be the wrong one.
package choice

import (
	"io"
	"reflect"
	"sync"
	"sync/atomic"
	"time"
)

type Options struct {
	Prefix, Suffix, Unit, Zone string
	OmitTotals                 bool
}

type Reporter interface {
	Emit(event any)
	Dump(io.Writer)
	Watch() io.Closer
	Gauge() Gauge
	Total() int64
	Next() <-chan struct{}
	Done() <-chan struct{}
}

type reporter struct {
	mu    sync.Mutex
	total int64
}

var units map[string]int

func New(Options, time.Duration) Reporter {
	if units == nil {
		units = map[string]int{}
	}
	return &reporter{}
}

func open(Options, time.Duration) Reporter { return &reporter{} }

func (r *reporter) Emit(event any)        { r.mu.Lock(); defer r.mu.Unlock(); _ = reflect.TypeOf(event) }
func (r *reporter) Dump(io.Writer)        { r.mu.Lock(); defer r.mu.Unlock() }
func (r *reporter) Watch() io.Closer      { return &watch{of: r} }
func (r *reporter) Gauge() Gauge          { return Gauge{r} }
func (r *reporter) Total() int64          { return r.total }
func (r *reporter) Next() <-chan struct{} { return nil }
func (r *reporter) Done() <-chan struct{} { return nil }

type watch struct{ of *reporter }

func (w *watch) Close() error { w.of.Dump(nil); return nil }

type Gauge struct{ of *reporter }

func (g Gauge) Add() { atomic.AddInt64(&g.of.total, 1) }

type Screen struct {
	mu    sync.Mutex
	width int
}

func newScreen(*Options) *Screen     { return &Screen{} }
func ScreenOn(io.Writer) *Screen     { return newScreen(&Options{}) }
func (s *Screen) SetWidth(width int) { s.width = width }
func (s *Screen) Width() int         { return s.width }
func (s *Screen) Start() (func(), time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return nil, time.Time{}
}

func (s *Screen) Render() {
	s.width = 80
	for {
		select {
		case <-time.After(time.Second):
		}
	}
}
