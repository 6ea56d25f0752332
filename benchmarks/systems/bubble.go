package systems

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// InBubble runs the system once in a bubble of testing/synctest, and fails t if an operation fails. Tasks are
// goroutines there, and timers, contexts and locks are those of the standard library.
func (s System) InBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(maxLatency) // The bubble's clock stops with this goroutine, and messages are in transit.
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		net := &bubbleNet{ctx: ctx, endpoints: map[core.Address]*bubbleEndpoint{}}
		newEnv := func(name string) *bubbleEnv {
			return &bubbleEnv{name: name, ctx: ctx, net: net, booted: time.Now(), random: rand.New(sharedSource{})}
		}
		report := func(err error) {
			if err != nil {
				t.Error(err)
			}
		}
		for _, server := range s.servers {
			go func() { report(server.serve(newEnv(server.name), &bubbleDisk{files: map[string]*bubbleFile{}})) }()
		}
		var clients sync.WaitGroup
		for i := range s.clients {
			clients.Go(func() { report(s.runClient(newEnv(fmt.Sprint("client", i)), i)) })
		}
		clients.Wait()
	})
}

// bubbleEnv is the least that implements core.Env in a bubble. It records nothing, and no run can be repeated.
type bubbleEnv struct {
	name   string
	ctx    context.Context
	net    *bubbleNet
	booted time.Time
	random *rand.Rand
}

var silent = slog.New(slog.DiscardHandler)

func (e *bubbleEnv) Context() context.Context { return e.ctx }
func (e *bubbleEnv) Now() core.Instant        { return core.Instant(time.Since(e.booted)) }
func (e *bubbleEnv) Rand() *rand.Rand         { return e.random }
func (*bubbleEnv) Wall() time.Time            { return time.Now().UTC() }
func (*bubbleEnv) Go(_ string, f func())      { go f() }
func (*bubbleEnv) NewLocker() sync.Locker     { return new(sync.Mutex) }
func (*bubbleEnv) NewSignal() core.Signal     { return &bubbleSignal{notified: make(chan struct{}, 1)} }
func (*bubbleEnv) Yield(string)               {}
func (*bubbleEnv) Rare(string) bool           { return false }
func (*bubbleEnv) Note(core.Event)            {}
func (*bubbleEnv) Log() *slog.Logger          { return silent }

func (*bubbleEnv) WithCancel(parent context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(parent)
}

func (*bubbleEnv) WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(parent, d)
}

func (*bubbleEnv) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// sharedSource is safe for concurrent use.
type sharedSource struct{}

func (sharedSource) Uint64() uint64 { return rand.Uint64() }

type bubbleSignal struct {
	notified chan struct{}
	timer    *time.Timer // nil until the first wait with a limit
}

func (s *bubbleSignal) Notify() {
	select {
	case s.notified <- struct{}{}:
	default:
	}
}

func (s *bubbleSignal) Wait(ctx context.Context, d time.Duration) error {
	select {
	case <-s.notified:
		return nil
	default:
	}
	var elapsed <-chan time.Time
	if d != core.Forever {
		if s.timer == nil {
			s.timer = time.NewTimer(d)
		} else {
			s.timer.Reset(d)
		}
		elapsed = s.timer.C
	}
	select {
	case <-s.notified:
		return nil
	case <-elapsed:
		return core.ErrElapsed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
