package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const changedJob = `
name: changed
target: TARGET
thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%} # other tests may have the processors
workflows:
  - {name: open, rate: 2/s, duration: 10m, cores: 2, http: {url: "/open/${counter}", timeout: 20s}}
  - {name: users, users: 2, pause: 100ms, duration: 10m, http: {url: /users, timeout: 20s}}
`

// The test pauses a job of `windtunnel run` through its web page. Then `windtunnel set` finds the job and raises its
// rate, so that it sends more requests than first planned.
func TestARunningJobIsChanged(t *testing.T) {
	need.Long(t)
	t.Parallel()
	if _, err := os.UserCacheDir(); err != nil {
		t.Skip("there is no folder in which run can leave its address")
	}
	var mu sync.Mutex
	var hasRisen atomic.Bool
	seen := map[string]int{}
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		seen[r.URL.Path]++
		// Only 1,200 requests were planned. On a busy machine, any single request may time out before it arrives.
		if counter, _ := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/open/")); counter >= 1300 {
			hasRisen.Store(true)
		}
	}))
	defer target.Close()
	out := filepath.Join(t.TempDir(), "results.json")
	run := start(t, "run", jobFile(t, strings.Replace(changedJob, "TARGET", target.URL, 1)), "--web", "0", "--out", out)
	site := strings.TrimSpace(strings.TrimPrefix(run.firstLine, "see "))
	job := run.awaitMatch(t, `job (\w+) `)
	run.awaitMatch(t, `(sent)`)

	answer, err := http.PostForm(site+"change", url.Values{"action": {"pause"}}) //nolint:noctx // it has a timeout
	require.NoError(t, err)
	text, _ := io.ReadAll(answer.Body)
	answer.Body.Close()
	require.Contains(t, string(text), "open, users: paused at ")
	run.awaitMatch(t, `(paused at)`)
	require.Contains(t, get(t, site), `<span class="badge warn">paused</span>`)

	for _, c := range []struct {
		flags string
		code  int
		want  string
	}{
		{"", 2, "Give one of --rate"},
		{"--rate 0/s", 2, "pause the job"},
		{"--rate 900/s", 2, "name one of open, users with --workflow"},
		{"--rate 900/s --workflow users", 1, "it has 2 users"},
		{"--rate 900/s --workflow open", 0, "open: 900/s from "},
		{"--resume", 0, "users: resumed at "},
	} {
		code, said, problems := windtunnel(t, append([]string{"set", job}, strings.Fields(c.flags)...)...)
		require.Contains(t, said+problems, c.want)
		require.Equal(t, c.code, code)
	}
	require.Eventually(t, hasRisen.Load, 2*time.Minute, 50*time.Millisecond, "the rate has not risen")
	code, said, problems := windtunnel(t, "cancel", job)
	require.Zero(t, code, "%s%s", said, problems)
	run.awaitMatch(t, `changed +(open, users: paused at)`)
	_ = run.Wait()

	r := readResults(t, out)
	require.Len(t, r.Changes, 3)
	require.Equal(t, "900/s", r.Changes[1].Rate)
	require.Contains(t, r.Plan[0].Load, "2/s for 10m; paused at ")
	require.True(t, r.Complete, "%+v", r.Reconciliation)
	target.Close()
	for path, n := range seen {
		require.True(t, n == 1 || path == "/users", "%s came %d times", path, n)
	}
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	require.NoFileExists(t, filepath.Join(cache, "windtunnel", "running", job))
}
