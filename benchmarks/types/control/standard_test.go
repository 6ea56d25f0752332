package control

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/sim/ops"
)

// The tests of this file run ops.Check on types of the standard library. These types are taken to be correct, so a
// finding here is a false alarm.
//
// An operation in ops.First is called before the goroutines start, and an operation in ops.End after they have
// returned. An operation in ops.Last is the last call of its goroutine. With ops.AnyResult, results are not compared,
// and only panics, hangs and leaks are findings.
func TestSyncMap(t *testing.T) {
	ops.Check(t, func() *sync.Map { return &sync.Map{} }, (*sync.Map).Load, (*sync.Map).Store, (*sync.Map).LoadOrStore,
		(*sync.Map).LoadAndDelete, (*sync.Map).Delete, (*sync.Map).Swap, (*sync.Map).CompareAndSwap,
		(*sync.Map).CompareAndDelete, (*sync.Map).Clear)
}

func TestWaitGroup(t *testing.T) {
	ops.Check(t, func() *sync.WaitGroup { return &sync.WaitGroup{} },
		(*sync.WaitGroup).Go, ops.End((*sync.WaitGroup).Wait))
}

func TestRWMutex(t *testing.T) {
	type guarded struct {
		sync.RWMutex
		n int
	}
	ops.Check(t, func() *guarded { return &guarded{} },
		ops.Named("Add", func(g *guarded, d int) int { g.Lock(); defer g.Unlock(); g.n += d; return g.n }),
		ops.Named("Get", func(g *guarded) int { g.RLock(); defer g.RUnlock(); return g.n }),
		ops.Named("TryAdd", func(g *guarded, d int) bool {
			if !g.TryLock() {
				return false
			}
			defer g.Unlock()
			g.n += d
			return true
		}), ops.AnyResult())
}

func TestOnceValue(t *testing.T) {
	ops.Check(t, func() func() int { n := 0; return sync.OnceValue(func() int { n++; return n }) },
		ops.Named("Get", func(f func() int) int { return f() }))
}

// waiters is a typical blocking queue, built on a condition variable.
type waiters struct {
	mutex sync.Mutex
	more  *sync.Cond
	items []int
}

func (w *waiters) Put(n int) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.items = append(w.items, n)
	w.more.Signal()
}

func (w *waiters) Take() int {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for len(w.items) == 0 {
		w.more.Wait()
	}
	n := w.items[0]
	w.items = w.items[1:]
	return n
}

func TestCond(t *testing.T) {
	ops.Check(t, func() *waiters { w := &waiters{}; w.more = sync.NewCond(&w.mutex); return w },
		(*waiters).Put, (*waiters).Take)
}

func TestSyncPool(t *testing.T) {
	ops.Check(t, func() *sync.Pool { return &sync.Pool{New: func() any { return 0 }} }, (*sync.Pool).Get,
		(*sync.Pool).Put, ops.AnyResult())
}

// family is a context with its cancel function.
type family struct {
	context.Context
	cancel context.CancelCauseFunc
}

func TestContext(t *testing.T) {
	ops.Check(t, func() *family {
		ctx, cancel := context.WithCancelCause(context.Background())
		return &family{ctx, cancel}
	},
		ops.Named("Cancel", func(f *family, err error) { f.cancel(err) }),
		ops.Named("Err", func(f *family) error { return f.Err() }),
		ops.Named("Cause", func(f *family) error { return context.Cause(f) }),
		ops.Named("Done", func(f *family) { <-f.Done() }),
		ops.Named("AfterFunc", func(f *family) bool { return context.AfterFunc(f, func() {})() }),
		ops.Named("WithTimeout", func(f *family, d time.Duration) error {
			child, cancel := context.WithTimeout(f, d)
			defer cancel()
			<-child.Done()
			return child.Err()
		}))
}

func TestTimer(t *testing.T) {
	ops.Check(t, func() *time.Timer { return time.NewTimer(time.Second) }, (*time.Timer).Stop, (*time.Timer).Reset,
		ops.Named("Wait", func(timer *time.Timer) { <-timer.C }))
}

type pipe struct {
	*io.PipeReader
	*io.PipeWriter
}

func TestPipe(t *testing.T) {
	ops.Check(t, func() *pipe { r, w := io.Pipe(); return &pipe{r, w} },
		ops.Named("Read", func(p *pipe) (int, error) { return p.Read(make([]byte, 2)) }),
		ops.Named("Write", func(p *pipe, b []byte) (int, error) { return p.Write(b) }),
		ops.Named("CloseWriter", func(p *pipe) error { return p.PipeWriter.Close() }),
		ops.Named("CloseReader", func(p *pipe, err error) error { return p.PipeReader.CloseWithError(err) }))
}

func TestNetPipe(t *testing.T) {
	type ends struct{ a, b net.Conn }
	ops.Check(t, func() *ends { a, b := net.Pipe(); return &ends{a, b} },
		ops.Named("Read", func(e *ends) (int, error) { return e.a.Read(make([]byte, 2)) }),
		ops.Named("Write", func(e *ends, b []byte) (int, error) { return e.b.Write(b) }),
		ops.Named("SetDeadline", func(e *ends, at time.Time) error { return e.a.SetDeadline(at) }),
		ops.Named("CloseA", func(e *ends) error { return e.a.Close() }),
		ops.Named("CloseB", func(e *ends) error { return e.b.Close() }))
}

// pipes is a listener whose connections are pipes, because a synctest bubble cannot use sockets.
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

// site is a server with a client for it.
type site struct {
	*http.Server
	pipes  *pipes
	client *http.Client
}

func newSite() *site {
	p := &pipes{accepted: make(chan net.Conn), closed: make(chan struct{})}
	answer := func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Path) }
	return &site{
		Server: &http.Server{Handler: http.HandlerFunc(answer), ReadHeaderTimeout: time.Second},
		pipes:  p,
		client: &http.Client{Transport: &http.Transport{DialContext: p.Dial}, Timeout: 3 * time.Second},
	}
}

func (s *site) Get(ctx context.Context) (string, error) {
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

func TestHTTPServer(t *testing.T) {
	ops.Check(t, newSite,
		ops.First(ops.Named("Start", func(s *site) { go func() { _ = s.Serve(s.pipes) }() })),
		(*site).Get,
		ops.Named("CloseIdle", func(s *site) { s.client.CloseIdleConnections() }),
		ops.Named("Shutdown", func(s *site, ctx context.Context) error { return s.Shutdown(ctx) }),
		ops.Last(ops.Named("Close", func(s *site) error { defer s.client.CloseIdleConnections(); return s.Close() })))
}
