package load

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/arrivals"
	"github.com/windtunnel/windtunnel/core/stats"
)

// onVirtualTime runs one iteration with a timeout of 10 s. Its target responds to each request after 4 s.
func onVirtualTime(t *testing.T, checks []load.Check, f Function) (counted stats.Tally) {
	synctest.Test(t, func(t *testing.T) {
		var tally load.Tally
		a := load.Assignment{Target: load.Target{URL: "http://127.0.0.1", Timeout: 10 * time.Second, Checks: checks}}
		a.Target.NoKeepAlive = true
		r := newRunner(t.Context(), realClockEnv{booted: time.Now()}, f, a, &tally)
		defer r.client.Close()
		r.client.Dial = func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() {
				defer server.Close()
				_, _ = server.Read(make([]byte, 4096))
				time.Sleep(4 * time.Second)
				_, _ = io.WriteString(server, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n")
				_, _ = io.WriteString(server, "OK")
			}()
			return client, nil
		}
		_ = r.iterate(arrivals.Arrival{})
		tally.Drain(&counted)
	})
	return counted
}

// think waits for a minute, as a user does between requests.
func think(ctx context.Context) error { return call(ctx, time.Minute) }

func TestThinkTimeIsNoPartOfARequest(t *testing.T) {
	got := onVirtualTime(t, nil, func(ctx context.Context, user *User) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, user.URL("/"), nil)
		if err != nil {
			return err
		}
		response, err := user.HTTP.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		thought := think(ctx)
		_, err = io.ReadAll(response.Body)
		return errors.Join(thought, err, stepGetting("/", "/", "/")(ctx, user), think(ctx), stepGetting("/")(ctx, user))
	})
	requests := got.InRequests() // the measurements per request, as opposed to per iteration
	require.Equal(t, map[string]uint64{"": 5}, causes(requests.Causes))
	require.EqualValues(t, 5, requests.Counts.OK)
	require.Equal(t, 4*time.Second, requests.Measures.Latency.Max())
	require.Equal(t, 140*time.Second, got.Measures.Service.Max()) // the duration of the iteration
}

func TestEachStepOfAnotherProtocolHasTheTimeout(t *testing.T) {
	got := onVirtualTime(t, nil, func(ctx context.Context, user *User) error {
		quick := user.Step(ctx, "quick", func(context.Context) error { return nil })
		return errors.Join(quick, think(ctx), user.Step(ctx, "slow", func(ctx context.Context) error {
			derived, cancel := context.WithCancel(ctx)
			defer cancel()
			if deadline, _ := ctx.Deadline(); time.Until(deadline) != 10*time.Second {
				return errors.New("another deadline")
			}
			if err := think(derived); errors.Is(err, context.DeadlineExceeded) {
				return err
			}
			return nil
		}))
	})
	require.Equal(t, map[string]uint64{causeCompleted: 1, causeStepTimeout: 1}, causes(got.InRequests().Causes))
	require.Equal(t, 70*time.Second, got.Measures.Service.Max())
}

// call is a request of another protocol that takes d.
func call(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// inOrder returns a function that runs its parts until one fails.
func inOrder(parts ...Function) Function {
	return func(ctx context.Context, user *User) error {
		for _, part := range parts {
			if err := part(ctx, user); err != nil {
				return err
			}
		}
		return nil
	}
}

// asStep returns a function that runs its parts within one User.Step.
func asStep(parts ...Function) Function {
	return func(ctx context.Context, user *User) error {
		return user.Step(ctx, "step", func(ctx context.Context) error { return inOrder(parts...)(ctx, user) })
	}
}

func TestOnlyACallThatHangsIsATimeout(t *testing.T) {
	sleep := func(context.Context, *User) error { time.Sleep(time.Minute); return nil }
	pause := func(ctx context.Context, user *User) error { return user.Pause(ctx, time.Hour) }
	rpc := func(ctx context.Context, _ *User) error { return call(ctx, 4*time.Second) }
	hang := func(ctx context.Context, _ *User) error { return call(ctx, 24*time.Hour) }
	get := func(ctx context.Context, user *User) error {
		_, err := fetch(ctx, user, user.URL("/"))
		return err
	}
	// hangOnKept uses, in both steps, a context that was derived before the first step.
	hangOnKept := func(ctx context.Context, user *User) error {
		kept, cancel := context.WithCancel(ctx)
		defer cancel()
		return inOrder(asStep(rpc), asStep(hang))(kept, user)
	}
	hangAfterShortPause := func(ctx context.Context, user *User) error {
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_ = user.Pause(short, time.Hour)
		return hang(ctx, user)
	}
	for name, c := range map[string]struct {
		function Function
		ok       uint64 // the number of requests that succeed
		timeout  string // the cause of the one request that times out
		slowest  int    // the longest response time in seconds
	}{
		"sleep before the first request": {inOrder(sleep, get), 1, "", 4},
		"sleep before the first step":    {inOrder(sleep, asStep(rpc)), 1, "", 4},
		"sleep at the start of steps":    {inOrder(asStep(sleep, get), asStep(sleep, get)), 2, "", 4},
		"a step that only sleeps":        {inOrder(asStep(sleep), get), 2, "", 60},
		"a function that only pauses":    {pause, 1, "", 0},
		"a step that only pauses":        {inOrder(asStep(rpc), asStep(pause), get), 3, "", 4},
		"pauses around calls":            {inOrder(pause, rpc, pause, rpc, pause), 1, "", 8},
		"pauses in and between steps": {
			inOrder(asStep(rpc), pause, asStep(pause, rpc), asStep(pause, get)), 3, "", 4,
		},

		"a function hangs":               {hang, 0, causeTimeout, 10},
		"a function hangs after a pause": {inOrder(rpc, pause, hang), 0, causeTimeout, 10},
		"a pause ends early":             {hangAfterShortPause, 0, causeTimeout, 10},
		"a step hangs":                   {asStep(hang), 0, causeStepTimeout, 10},
		"a step hangs after a request":   {inOrder(get, asStep(pause, hang)), 1, causeStepTimeout, 10},
		"a step hangs on a kept context": {hangOnKept, 1, causeStepTimeout, 10},
	} {
		t.Run(name, func(t *testing.T) {
			tally := onVirtualTime(t, nil, c.function)
			got := tally.InRequests()
			require.Equal(t, c.ok, got.Counts.OK, "%v", causes(got.Causes))
			require.Equal(t, time.Duration(c.slowest)*time.Second, got.Measures.Service.Max())
			if c.timeout == "" {
				require.Equal(t, c.ok, got.Counts.Sent())
				return
			}
			require.Equal(t, c.ok+1, got.Counts.Sent())
			require.EqualValues(t, 1, got.Counts.Unknown)
			require.Contains(t, causes(got.Causes), c.timeout)
		})
	}
}

func TestAPauseEndsWithTheLoad(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	require.ErrorIs(t, Try(ctx, "http://127.0.0.1", func(ctx context.Context, user *User) error {
		stop()
		return user.Pause(ctx, time.Hour)
	}), context.Canceled)
}

func TestASlowResponseFailsItsCheck(t *testing.T) {
	got := onVirtualTime(t, []load.Check{{Kind: load.CheckTime, Want: "3s"}}, stepGetting("/"))
	require.Equal(t, map[string]uint64{"check: slower than 3s": 1}, causes(got.Steps[0].Causes))
}
