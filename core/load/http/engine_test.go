package http

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// machine is an Env with the real clock and only the methods that an engine needs.
type machine struct {
	core.Env
	boot time.Time
}

func newRealTimeHost() *machine { return &machine{boot: time.Now()} }

func (m *machine) Now() core.Instant { return core.Instant(time.Since(m.boot)) }

func (m *machine) Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// callRecorder is a load.Recorder that records every call, and runs the hooks that a test waits for.
type callRecorder struct {
	mu            sync.Mutex
	releasedCount int
	notStarted    int
	samples       []load.Sample
	onReleased    func(total int)
	onDropped     func()
}

func (b *callRecorder) Released(n int) {
	b.mu.Lock()
	b.releasedCount += n
	total := b.releasedCount
	b.mu.Unlock()
	if b.onReleased != nil {
		b.onReleased(total)
	}
}

func (b *callRecorder) NotStarted(n int) {
	b.mu.Lock()
	b.notStarted += n
	b.mu.Unlock()
	if b.onDropped != nil {
		b.onDropped()
	}
}

func (b *callRecorder) Done(s load.Sample) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.samples = append(b.samples, s)
}

// outcomes returns the counts of ok, failed, unknown, not sent and interrupted.
func (b *callRecorder) outcomes() (n [5]int) {
	for _, s := range b.samples {
		n[s.Outcome]++
	}
	return n
}

// engine returns an Engine with the default configuration.
func engine(t *testing.T) *Engine {
	e, err := New(Config{})
	require.NoError(t, err)
	return e
}

func assignment(url string, perSecond uint64, d time.Duration) load.Assignment {
	return load.Assignment{
		Stream: stats.Stream{Job: "j1"},
		Plan:   load.Plan{Rate: load.PerSecond(perSecond), Duration: d},
		Target: load.Target{Method: "GET", URL: url, Timeout: time.Minute},
	}
}

// run runs an assignment to its end and checks that nothing is left in flight.
func run(t *testing.T, ctx context.Context, a load.Assignment, b *callRecorder) error {
	err := engine(t).Run(ctx, newRealTimeHost(), a, b)
	require.Len(t, b.samples, b.releasedCount, "every released request is done, once")
	check(t, a, b)
	return err
}

var errEnough = errors.New("enough requests were sent")

// runUntil runs an assignment until at least n requests have been released, however long that takes.
func runUntil(t *testing.T, n int, a load.Assignment, b *callRecorder) {
	a.Plan.Duration, a.Drain = time.Hour, load.MaxDrain
	// The engine calls Gate before each burst of requests, and stops if it returns an error.
	a.Gate = func() error {
		if b.releasedCount >= n {
			return errEnough
		}
		return nil
	}
	require.ErrorIs(t, run(t, t.Context(), a, b), errEnough)
}

// check compares samples with the schedule: each has the planned instant of a different arrival.
func check(t *testing.T, a load.Assignment, b *callRecorder) {
	planned := map[core.Instant]bool{}
	for i := range a.Plan.Due(time.Minute) {
		planned[a.Start.Add(a.Plan.At(i))] = true
	}
	for _, s := range b.samples {
		require.True(t, planned[s.Planned], "%v is not in the plan, or was sent twice", s.Planned)
		delete(planned, s.Planned)
		require.LessOrEqual(t, s.Planned, s.Sent)
		require.LessOrEqual(t, s.Sent, s.End)
	}
}

// serve counts the requests that reach h.
func serve(t *testing.T, h http.HandlerFunc) (url string, received *atomic.Int64) {
	received = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		h(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL, received
}

func TestEveryArrivalIsSentOnceAndAnswered(t *testing.T) {
	url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("fail") != "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), assignment(url, 2000, 500*time.Millisecond), b))
	require.Equal(t, [5]int{1000, 0, 0}, b.outcomes())
	require.EqualValues(t, 1000, received.Load())
	require.Zero(t, b.notStarted)

	b = &callRecorder{}
	require.NoError(t, run(t, t.Context(), assignment(url+"?fail=1", 2000, 500*time.Millisecond), b))
	require.Equal(t, [5]int{0, 1000, 0}, b.outcomes())
	require.Equal(t, 503, b.samples[0].Status)
	require.EqualValues(t, 2000, received.Load())
}

func TestLatencyCountsFromThePlannedTimeDuringAStall(t *testing.T) {
	open := make(chan struct{})
	url, _ := serve(t, func(http.ResponseWriter, *http.Request) { <-open })
	var openedAt core.Instant
	m, b := newRealTimeHost(), &callRecorder{}
	b.onReleased = func(total int) {
		if total == 100 {
			openedAt = m.Now()
			close(open)
		}
	}
	a := assignment(url, 1000, 100*time.Millisecond)
	require.NoError(t, engine(t).Run(t.Context(), m, a, b))
	check(t, a, b)
	require.Equal(t, [5]int{100, 0, 0}, b.outcomes())
	for _, s := range b.samples {
		require.GreaterOrEqual(t, s.Measured().Latency, openedAt.Sub(s.Planned), "the latency omits the stall")
	}
}

func TestArrivalsBeyondTheBoundAreNotStarted(t *testing.T) {
	open := make(chan struct{})
	url, received := serve(t, func(http.ResponseWriter, *http.Request) { <-open })
	b := &callRecorder{onDropped: sync.OnceFunc(func() { close(open) })}
	a := assignment(url, 1000, 300*time.Millisecond)
	a.MaxInFlight = 5
	require.NoError(t, run(t, t.Context(), a, b))
	require.Positive(t, b.notStarted)
	require.Equal(t, 300, b.releasedCount+b.notStarted)
	require.EqualValues(t, b.releasedCount, received.Load())
	require.Equal(t, b.releasedCount, b.outcomes()[stats.OK])
}

func TestARequestWithoutAResponseCountsAsUnknown(t *testing.T) {
	need.Long(t)
	t.Parallel()
	url, received := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	a := assignment(url, 1000, 20*time.Millisecond)
	a.Target.Timeout = 3 * time.Second // enough to connect on a busy machine
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), a, b))
	require.Equal(t, [5]int{0, 0, 20}, b.outcomes())
	require.EqualValues(t, 20, received.Load())
}

func TestARefusedConnectionCountsAsFailed(t *testing.T) {
	b := &callRecorder{}
	a := assignment("http://"+need.RefusingAddress, 1000, 50*time.Millisecond)
	require.NoError(t, run(t, t.Context(), a, b))
	require.Equal(t, [5]int{0, 50, 0}, b.outcomes())
	require.Zero(t, b.samples[0].Status)
}

func TestNoConnectionWithinTheTimeoutIsFailed(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close() // connections stay in the backlog: nothing responds to the TLS handshake
	a := assignment("https://"+l.Addr().String(), 1000, 5*time.Millisecond)
	a.Target.Timeout = 20 * time.Millisecond
	b := &callRecorder{}
	require.NoError(t, run(t, t.Context(), a, b))
	require.Equal(t, [5]int{0, 5, 0}, b.outcomes())
}

// If a server closes a reused connection after it has taken a request, net/http would send the request again.
func TestBrokenConnectionIsUnknownAndNothingIsSentTwice(t *testing.T) {
	for name, edit := range map[string]func(*load.Target){
		"GET":      func(*load.Target) {},
		"HEAD":     func(g *load.Target) { g.Method = "HEAD" },
		"DELETE":   func(g *load.Target) { g.Method = "DELETE" },
		"GET body": func(g *load.Target) { g.Body = []byte("b") },
		"POST":     func(g *load.Target) { g.Method = "POST"; g.Body = []byte("b") },
		"POST empty": func(g *load.Target) {
			g.Method = "POST"
			g.Headers = []load.Header{{Name: "Idempotency-Key", Value: "k"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			var broken atomic.Int64
			var known sync.Map // connections that had a request
			url, received := serve(t, func(w http.ResponseWriter, r *http.Request) {
				_, err := io.Copy(io.Discard, r.Body)
				if _, again := known.LoadOrStore(r.RemoteAddr, true); err != nil || !again {
					return
				}
				conn, _, err := http.NewResponseController(w).Hijack()
				if err == nil {
					broken.Add(1)
					conn.Close()
				}
			})
			a := assignment(url, 1000, time.Hour)
			a.MaxInFlight = 1 // so that connections are reused
			edit(&a.Target)
			b := &callRecorder{}
			runUntil(t, 20, a, b)
			require.EqualValues(t, b.releasedCount, received.Load(), "an arrival hit the target twice")
			require.Positive(t, broken.Load())
			require.EqualValues(t, broken.Load(), b.outcomes()[stats.Unknown])
			require.EqualValues(t, received.Load()-broken.Load(), b.outcomes()[stats.OK])
		})
	}
}

func TestContextEndsEverythingAtOnceWithoutDrain(t *testing.T) {
	url, received := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("cancelled by test")
	stopped := 0
	b := &callRecorder{}
	b.onReleased = func(total int) {
		if ctx.Err() == nil && total >= 20 {
			stopped = total
			cancel(why)
		}
	}
	require.ErrorIs(t, run(t, ctx, assignment(url, 1000, time.Hour), b), why)
	require.Equal(t, stopped, b.releasedCount, "released after the context had ended")
	ended := b.outcomes()
	require.Equal(t, stopped, ended[stats.Interrupted]+ended[stats.NotSent],
		"each request was interrupted in flight, or stopped while connecting")
	require.LessOrEqual(t, int(received.Load()), ended[stats.Interrupted])
}

func TestDrainWaitsForResponses(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	url, _ := serve(t, func(http.ResponseWriter, *http.Request) { <-ctx.Done() })
	b := &callRecorder{}
	b.onReleased = func(total int) {
		if total >= 20 {
			cancel()
		}
	}
	a := assignment(url, 1000, time.Hour)
	a.Drain = load.MaxDrain
	require.ErrorIs(t, run(t, ctx, a, b), context.Canceled)
	require.Equal(t, [5]int{b.releasedCount, 0, 0}, b.outcomes())
}

func TestContextEndsTheWaitForTheLastResponses(t *testing.T) {
	url, _ := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	b := &callRecorder{}
	b.onReleased = func(total int) {
		if total == 20 {
			cancel()
		}
	}
	require.NoError(t, run(t, ctx, assignment(url, 1000, 20*time.Millisecond), b), "all were released")
	ended := b.outcomes()
	require.Equal(t, 20, ended[stats.Interrupted]+ended[stats.NotSent],
		"each request was interrupted in flight, or stopped while connecting")
}

func TestAnErrorOfAssignmentGateStopsTheRun(t *testing.T) {
	url, received := serve(t, func(http.ResponseWriter, *http.Request) {})
	cutOff := errors.New("cut off")
	b := &callRecorder{}
	a := assignment(url, 1000, time.Hour)
	a.Drain = load.MaxDrain
	a.Gate = func() error {
		if b.releasedCount >= 20 {
			return cutOff
		}
		return nil
	}
	require.ErrorIs(t, run(t, t.Context(), a, b), cutOff)
	require.EqualValues(t, b.releasedCount, received.Load())
	require.Less(t, b.releasedCount, 20+arrivals.MaxBurst)
}

func TestRunRefusesABadAssignment(t *testing.T) {
	var wrong *load.FieldError
	require.ErrorAs(t, engine(t).Run(t.Context(), newRealTimeHost(), load.Assignment{}, nil), &wrong)
	_, err := New(Config{MaxAnswer: 1})
	require.ErrorAs(t, err, &wrong)
	require.Equal(t, "max_answer", wrong.Field)
}
