package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/rows"
	"github.com/windtunnel/windtunnel/core/load/steps"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// realClockEnv implements the part of an Env that the engine needs, on the real clock.
type realClockEnv struct {
	core.Env
	booted time.Time
}

func (m realClockEnv) Now() core.Instant { return core.Instant(time.Since(m.booted)) }

func (m realClockEnv) Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// run runs 50 iterations against a target, with a data file of two users.
func run(t *testing.T, target string, timeout time.Duration, f Function) stats.Tally {
	table, err := rows.Pack([]string{"email"}, [][]string{{"ann"}, {"bob"}}, nil)
	require.NoError(t, err)
	return runWith(t, table, target, timeout, f)
}

func runWith(t *testing.T, table rows.Table, target string, timeout time.Duration, f Function) stats.Tally {
	var tally load.Tally
	var counted stats.Tally
	require.NoError(t, engine{function: f}.Run(t.Context(), realClockEnv{booted: time.Now()}, load.Assignment{
		Plan: load.Plan{Rate: load.PerSecond(1000), Duration: 50 * time.Millisecond},
		Target: load.Target{
			Method: "GET", URL: target, Timeout: timeout, Redirects: 1, Iteration: &load.Iteration{Rows: table},
		},
	}, load.Target{}.WithoutSecrets(&tally)))
	position, _ := tally.Drain(&counted)
	require.EqualValues(t, 50, position)
	require.EqualValues(t, 50, counted.Counts.Planned())
	return counted
}

func causes(all stats.Causes) map[string]uint64 {
	counts := map[string]uint64{}
	for _, c := range all {
		counts[c.Name] += c.Count
	}
	return counts
}

func TestAFunctionRunsOncePerArrivalWithAUserOfItsOwn(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			http.SetCookie(w, &http.Cookie{Name: "user", Value: r.URL.Query().Get("user")})
		} else if c, err := r.Cookie("user"); err != nil || c.Value != r.URL.Query().Get("user") {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer server.Close()
	var mu sync.Mutex
	seen := map[uint64]string{}
	got := run(t, server.URL+"/", time.Minute, func(ctx context.Context, user *User) error {
		mu.Lock()
		seen[user.Iteration] = user.Value("email")
		mu.Unlock()
		for _, path := range []string{"login", "/home"} {
			err := user.Step(ctx, path, func(ctx context.Context) error {
				at := fmt.Sprintf("%s?user=%d", user.URL(path), user.Iteration)
				request, err := http.NewRequestWithContext(ctx, http.MethodGet, at, nil)
				if err != nil {
					return err
				}
				answer, err := user.HTTP.Do(request)
				if err != nil {
					return err
				}
				answer.Body.Close()
				if answer.StatusCode != http.StatusOK {
					return errors.New(answer.Status)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	require.EqualValues(t, 50, got.Counts.OK, "%v", causes(got.Causes))
	require.Len(t, seen, 50)
	require.Equal(t, "ann", seen[48])
	require.Equal(t, "bob", seen[49])
	require.Len(t, got.Steps, 2)
	require.EqualValues(t, 50, got.Steps[1].Counts.OK)
	require.EqualValues(t, 100, got.InRequests().Counts.OK, "each step has one request")
}

func TestErrorsPanicsAndTimeoutsOfAFunctionAreCountedByCause(t *testing.T) {
	got := run(t, "http://"+need.RefusingAddress, time.Second, func(ctx context.Context, user *User) error {
		if user.Iteration == 49 {
			runtime.Goexit()
		}
		switch user.Iteration % 5 {
		case 0:
			return errors.New("sold out\nwith details")
		case 1:
			panic("a bug")
		case 2:
			<-ctx.Done()
			return ctx.Err()
		case 3:
			answer, err := user.HTTP.Get(user.URL("/")) //nolint:noctx // the connection is refused at once
			if err == nil {
				answer.Body.Close()
			}
			return err
		}
		return nil
	})
	require.Equal(t, map[string]uint64{
		"sold out": 10, causePanic: 10, causeTimeout: 10, "connection refused": 10, causeCompleted: 9,
		errGoexit.Error(): 1,
	}, causes(got.Causes))
	require.EqualValues(t, 10, got.Counts.Unknown)
	require.EqualValues(t, 31, got.Counts.Failed)
}

func TestTheErrorOfAFunctionHasNoPasswordOfItsRow(t *testing.T) {
	table, err := rows.Pack([]string{"email", "password"}, [][]string{{"ann@shop.example", "Tulip-4711"}}, nil)
	require.NoError(t, err)
	got := runWith(t, table, "http://127.0.0.1/", time.Minute, func(_ context.Context, user *User) error {
		return errors.New(user.Value("email") + " is refused with " + user.Value("password"))
	})
	require.Equal(t, map[string]uint64{"${email} is refused with ${password}": 50}, causes(got.Causes))
	require.Equal(t, "${email} is refused with ${password}", got.Causes[0].Example)
}

func TestNoFunctionRunsWithoutItsRow(t *testing.T) {
	table, err := rows.Pack([]string{"email"}, [][]string{{"ann"}, {"bob"}}, nil)
	require.NoError(t, err)
	table.Once = true
	got := runWith(t, table, "http://127.0.0.1/", time.Minute, func(context.Context, *User) error { return nil })
	require.Equal(t, map[string]uint64{causeCompleted: 2, steps.CauseNoRow: 48}, causes(got.Causes))
}

func TestRequestsAreCountedAsTheServerReceivesThem(t *testing.T) {
	var received atomic.Uint64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/", http.StatusFound)
		case "/gone":
			w.WriteHeader(http.StatusGone)
		}
	}))
	defer server.Close()
	get := func(user *User, path string) error {
		answer, err := user.HTTP.Get(user.URL(path)) //nolint:noctx // it ends with the iteration
		if err == nil {
			answer.Body.Close()
		}
		return err
	}
	for name, of := range map[string]struct {
		function             Function
		ok, failed, followed uint64 // requests by outcome, and the redirects that were followed
		cause                string // of the failures
	}{
		"two without a step, one redirected": {ok: 100, followed: 50, function: func(_ context.Context, u *User) error {
			return errors.Join(get(u, "/moved"), get(u, "/"))
		}},
		"two in one step": {ok: 100, function: func(ctx context.Context, u *User) error {
			return u.Step(ctx, "both", func(context.Context) error { return errors.Join(get(u, "/"), get(u, "/")) })
		}},
		"a status is a failure, whatever the function does": {
			ok: 50, failed: 50, cause: "status 410", function: func(_ context.Context, u *User) error {
				return errors.Join(get(u, "/gone"), get(u, "/"))
			},
		},
		"an answer that the function finds wrong": {
			ok: 50, failed: 50, cause: "sold out", function: func(_ context.Context, u *User) error {
				return errors.Join(get(u, "/"), get(u, "/"), errors.New("sold out"))
			},
		},
		"steps of another protocol": {ok: 100, function: func(ctx context.Context, u *User) error {
			for range 2 {
				_ = u.Step(ctx, "call", func(context.Context) error { return nil })
			}
			return nil
		}},
		// A function that makes no request and no step counts as one request.
		"no request and no step": {ok: 50, function: func(context.Context, *User) error { return nil }},
	} {
		t.Run(name, func(t *testing.T) {
			received.Store(0)
			tally := run(t, server.URL, time.Minute, of.function)
			got := tally.InRequests()
			require.Equal(t, []uint64{of.ok, of.failed, of.followed},
				[]uint64{got.Counts.OK, got.Counts.Failed, got.Counts.Followed}, "%v", causes(got.Causes))
			require.Equal(t, got.Counts.Sent(), got.Counts.Started)
			if received.Load() > 0 {
				require.Equal(t, received.Load(), got.Counts.Sent()+got.Counts.Followed)
			}
			for _, c := range got.Causes {
				if c.Outcome != stats.OK {
					require.Equal(t, of.cause, c.String())
				}
			}
		})
	}
}

// HTTP.Get takes no context. Unless the client ends such a request itself, a target that stalls blocks the function
// forever.
func TestRequestsWithoutTheContextEndToo(t *testing.T) {
	stall := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	server := httptest.NewServer(http.HandlerFunc(stall))
	defer server.Close()
	got := run(t, server.URL, 50*time.Millisecond, func(_ context.Context, user *User) error {
		answer, err := user.HTTP.Get(user.URL("/?key=secret")) //nolint:noctx // deliberately without the context
		if err == nil {
			answer.Body.Close()
		}
		return err
	})
	require.EqualValues(t, 50, got.Counts.Errors())
	for _, c := range got.Causes {
		require.Contains(t, c.Name, "timeout") // on a busy machine, while connecting
		require.NotContains(t, c.Example, "secret")
	}
}

func TestUsersKeepTheirStateAndCookies(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			http.SetCookie(w, &http.Cookie{Name: "user", Value: "ann"})
		} else if _, err := r.Cookie("user"); err != nil {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	defer server.Close()
	plan := load.WithUsers(load.Stage{From: 2, To: 2, For: time.Hour})
	plan.Iterations = 5
	var tally load.Tally
	var counted stats.Tally
	require.NoError(t, engine{function: func(ctx context.Context, user *User) error {
		name := "page"
		if user.State == nil {
			name, user.State = "login", true
		}
		return user.Step(ctx, name, func(context.Context) error {
			answer, err := user.HTTP.Get(user.URL(name)) //nolint:noctx // it ends with the iteration
			if err != nil {
				return err
			}
			answer.Body.Close()
			if answer.StatusCode != http.StatusOK {
				return errors.New(answer.Status)
			}
			return nil
		})
	}}.Run(t.Context(), realClockEnv{booted: time.Now()}, load.Assignment{
		Plan: plan, Target: load.Target{Method: "GET", URL: server.URL, Timeout: time.Minute},
	}, &tally))
	tally.Drain(&counted)
	require.EqualValues(t, 10, counted.Counts.OK, "%v", causes(counted.Causes))
	logins := 0
	for _, s := range counted.Steps {
		if s.Name == "login" {
			logins = int(s.Counts.OK)
		}
	}
	require.Equal(t, 2, logins)
}

func TestAFunctionCanBeTriedWithoutACluster(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	err := Try(t.Context(), server.URL, func(ctx context.Context, user *User) error {
		return user.Step(ctx, "home", func(context.Context) error {
			answer, err := user.HTTP.Get(user.URL("/")) //nolint:noctx // it ends with the iteration
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			return errors.New(answer.Status)
		})
	})
	require.EqualError(t, err, "404 Not Found")
}

func TestOnlyAnUnrestrictedWorkerHasNoListOfAllowedTargets(t *testing.T) {
	allowed, err := Worker{unrestricted: true}.targets()
	require.NoError(t, err)
	require.Nil(t, allowed)
	allowed, err = Worker{}.targets()
	require.NoError(t, err)
	require.NotNil(t, allowed)
	_, err = Worker{AllowTargets: []string{"a:80"}}.targets()
	require.ErrorContains(t, err, "allowed targets")
}

func TestAFailedRequestHasItsResponse(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/pay" {
			http.Error(w, "no money left", http.StatusPaymentRequired)
		}
	}))
	defer server.Close()
	counted := run(t, server.URL, time.Minute, func(ctx context.Context, user *User) error {
		return user.Step(ctx, "pay", func(context.Context) error {
			answer, err := user.HTTP.Post(user.URL("/pay"), "text/plain", strings.NewReader("7 EUR"))
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			_, err = io.ReadAll(answer.Body)
			return err
		})
	})
	require.Len(t, counted.Failures, stats.MaxFailuresOfCause)
	f := counted.Failures[0]
	require.Equal(t, "POST "+server.URL+"/pay", f.Method+" "+f.URL)
	require.Equal(t, stats.Content{
		Headers: []string{
			"Host: " + strings.TrimPrefix(server.URL, "http://"), "Content-Length: 5", "Content-Type: text/plain",
		},
		Body: "7 EUR",
	}, f.Request)
	require.EqualValues(t, http.StatusPaymentRequired, f.Status)
	require.Equal(t, "no money left\n", f.Answer.Body)
	require.False(t, f.Answer.Cut)
}
