// Package standard wraps the controls of the standard library, because `windtunnel test --types` tests only the types
// of a main module. The methods are the operations of standard_test.go.
package standard

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// Map wraps sync.Map. It is safe for concurrent use.
type Map struct {
	m sync.Map
}

func (x *Map) Load(k any) (any, bool)            { return x.m.Load(k) }
func (x *Map) Store(k, v any)                    { x.m.Store(k, v) }
func (x *Map) LoadOrStore(k, v any) (any, bool)  { return x.m.LoadOrStore(k, v) }
func (x *Map) LoadAndDelete(k any) (any, bool)   { return x.m.LoadAndDelete(k) }
func (x *Map) Delete(k any)                      { x.m.Delete(k) }
func (x *Map) Swap(k, v any) (any, bool)         { return x.m.Swap(k, v) }
func (x *Map) CompareAndSwap(k, old, v any) bool { return x.m.CompareAndSwap(k, old, v) }
func (x *Map) CompareAndDelete(k, old any) bool  { return x.m.CompareAndDelete(k, old) }
func (x *Map) Clear()                            { x.m.Clear() }

// WaitGroup wraps sync.WaitGroup. It is safe for concurrent use.
type WaitGroup struct {
	group sync.WaitGroup
}

func (x *WaitGroup) Go(f func()) { x.group.Go(f) }
func (x *WaitGroup) Wait()       { x.group.Wait() }

// RWMutex wraps sync.RWMutex. It is safe for concurrent use.
type RWMutex struct {
	mu sync.RWMutex
	n  int
}

func (x *RWMutex) Add(d int) int { x.mu.Lock(); defer x.mu.Unlock(); x.n += d; return x.n }
func (x *RWMutex) Get() int      { x.mu.RLock(); defer x.mu.RUnlock(); return x.n }
func (x *RWMutex) TryAdd(d int) bool {
	if !x.mu.TryLock() {
		return false
	}
	defer x.mu.Unlock()
	x.n += d
	return true
}

// OnceValue wraps sync.OnceValue. It is safe for concurrent use.
type OnceValue struct {
	get func() int
}

func NewOnceValue() *OnceValue {
	n := 0
	return &OnceValue{sync.OnceValue(func() int { n++; return n })}
}

func (x *OnceValue) Get() int { return x.get() }

// Cond wraps sync.Cond. It is safe for concurrent use.
type Cond struct {
	mu    sync.Mutex
	more  *sync.Cond
	items []int
}

func NewCond() *Cond { x := &Cond{}; x.more = sync.NewCond(&x.mu); return x }

func (x *Cond) Put(n int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.items = append(x.items, n)
	x.more.Signal()
}
func (x *Cond) Take() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	for len(x.items) == 0 {
		x.more.Wait()
	}
	n := x.items[0]
	x.items = x.items[1:]
	return n
}

// Pool wraps sync.Pool. It is safe for concurrent use.
type Pool struct {
	pool sync.Pool
}

func NewPool() *Pool { return &Pool{sync.Pool{New: func() any { return 0 }}} }

func (x *Pool) Get() any  { return x.pool.Get() }
func (x *Pool) Put(v any) { x.pool.Put(v) }

// Context wraps a context. It is safe for concurrent use.
type Context struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
}

func NewContext() *Context {
	ctx, cancel := context.WithCancelCause(context.Background())
	return &Context{ctx, cancel}
}

func (x *Context) Cancel(err error) { x.cancel(err) }
func (x *Context) Err() error       { return x.ctx.Err() }
func (x *Context) Cause() error     { return context.Cause(x.ctx) }
func (x *Context) Done()            { <-x.ctx.Done() }
func (x *Context) AfterFunc() bool  { return context.AfterFunc(x.ctx, func() {})() }
func (x *Context) WithTimeout(d time.Duration) error {
	child, cancel := context.WithTimeout(x.ctx, d)
	defer cancel()
	<-child.Done()
	return child.Err()
}

// Timer wraps time.Timer. It is safe for concurrent use.
type Timer struct {
	timer *time.Timer
}

func NewTimer() *Timer { return &Timer{time.NewTimer(time.Second)} }

func (x *Timer) Stop() bool                 { return x.timer.Stop() }
func (x *Timer) Reset(d time.Duration) bool { return x.timer.Reset(d) }
func (x *Timer) Wait()                      { <-x.timer.C }

// Pipe wraps io.Pipe. It is safe for concurrent use.
type Pipe struct {
	r *io.PipeReader
	w *io.PipeWriter
}

func NewPipe() *Pipe { r, w := io.Pipe(); return &Pipe{r, w} }

func (x *Pipe) Read() (int, error)          { return x.r.Read(make([]byte, 2)) }
func (x *Pipe) Write(b []byte) (int, error) { return x.w.Write(b) }
func (x *Pipe) CloseWriter() error          { return x.w.Close() }
func (x *Pipe) CloseReader(err error) error { return x.r.CloseWithError(err) }

// NetPipe wraps net.Pipe. It is safe for concurrent use.
type NetPipe struct {
	a, b net.Conn
}

func NewNetPipe() *NetPipe { a, b := net.Pipe(); return &NetPipe{a, b} }

func (x *NetPipe) Read() (int, error)             { return x.a.Read(make([]byte, 2)) }
func (x *NetPipe) Write(b []byte) (int, error)    { return x.b.Write(b) }
func (x *NetPipe) SetDeadline(at time.Time) error { return x.a.SetDeadline(at) }
func (x *NetPipe) CloseA() error                  { return x.a.Close() }
func (x *NetPipe) CloseB() error                  { return x.b.Close() }

// pipes is a listener whose connections are pipes: a bubble has no sockets.
type pipes struct {
	accepted chan net.Conn
	closed   chan struct{}
	once     sync.Once
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.accepted:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}
func (p *pipes) Close() error   { p.once.Do(func() { close(p.closed) }); return nil }
func (p *pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipe", Net: "unix"} }

func (p *pipes) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	select {
	case p.accepted <- theirs:
		return ours, nil
	case <-p.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Site wraps an HTTP server with a client for it. It is safe for concurrent use.
type Site struct {
	*http.Server
	pipes  *pipes
	client *http.Client
}

func NewSite() *Site {
	p := &pipes{accepted: make(chan net.Conn), closed: make(chan struct{})}
	answer := func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Path) }
	return &Site{
		Server: &http.Server{Handler: http.HandlerFunc(answer), ReadHeaderTimeout: time.Second},
		pipes:  p,
		client: &http.Client{Transport: &http.Transport{DialContext: p.Dial}, Timeout: 3 * time.Second},
	}
}

func (s *Site) Get(ctx context.Context) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://site/page", nil)
	if err != nil {
		return "", err
	}
	response, err := s.client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func (s *Site) Start()                             { go func() { _ = s.Serve(s.pipes) }() }
func (s *Site) CloseIdle()                         { s.client.CloseIdleConnections() }
func (s *Site) Shutdown(ctx context.Context) error { return s.Server.Shutdown(ctx) }
func (s *Site) Close() error                       { defer s.CloseIdle(); return s.Server.Close() }
