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
	"github.com/windtunnel/windtunnel/core/stats"
)

// onVirtualTime runs one iteration with a timeout of 10 s. Its target responds to each request after 4 s.
func onVirtualTime(t *testing.T, checks []load.Check, f Function) (counted stats.Tally) {
	synctest.Test(t, func(t *testing.T) {
		s := newSettings(load.Target{Checks: checks}, 1)
		s.connections.DisableKeepAlives, s.connections.Proxy = true, nil
		s.connections.DialContext = func(context.Context, string, string) (net.Conn, error) {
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
		var tally load.Tally
		env := machine{booted: time.Now().Add(-time.Second)}
		user := &User{base: "http://127.0.0.1", env: env, requests: &requests{env: env, to: &tally, checks: &s.checks}}
		user.HTTP = s.newClient(&bound{t.Context(), s, nil, user.requests}, nil)
		user.requests.done(&tally, engine{function: f}.iterate(t.Context(), user, 10*time.Second))
		tally.Drain(&counted)
	})
	return counted
}

func think(ctx context.Context) error {
	select {
	case <-time.After(time.Minute):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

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
		return errors.Join(thought, err, inStep("/", "/", "/")(ctx, user), think(ctx), inStep("/")(ctx, user))
	})
	requests := got.InRequests()
	require.Equal(t, map[string]uint64{"": 5}, causes(requests.Causes))
	require.EqualValues(t, 5, requests.Counts.OK)
	require.Equal(t, 4*time.Second, requests.Measures.Latency.Max())
	require.Equal(t, 140*time.Second, got.Measures.Service.Max())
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
	require.Equal(t, map[string]uint64{causeCompleted: 1, load.CauseTimeout: 1}, causes(got.InRequests().Causes))
	require.Equal(t, 70*time.Second, got.Measures.Service.Max())
}

func TestThinkTimeBeforeTheFirstRequestIsTheFunctionsTimeout(t *testing.T) {
	got := onVirtualTime(t, nil, func(ctx context.Context, user *User) error {
		time.Sleep(time.Minute)
		return inStep("/")(ctx, user)
	})
	require.Equal(t, map[string]uint64{causeTimeout: 1}, causes(got.InRequests().Causes))
}

func TestASlowResponseFailsItsCheck(t *testing.T) {
	got := onVirtualTime(t, []load.Check{{Kind: load.CheckTime, Want: "3s"}}, inStep("/"))
	require.Equal(t, map[string]uint64{"check: slower than 3s": 1}, causes(got.Steps[0].Causes))
}
