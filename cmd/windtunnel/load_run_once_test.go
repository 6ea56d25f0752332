package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// jobToTry is a job file for a dry run: `run --once` sends each request once, and prints it with its response.
const jobToTry = `
name: shop
target: URL
workflows:
  - name: buy
    after: [login]
    rate: 50/s
    duration: 1h
    steps:
      - {name: cart, pause: 10m, http: {url: /cart, bearer: "${login.token}"}}
      - {name: pay, http: {url: /pay}, checks: {body: paid}}
      - {name: thanks, http: {url: /thanks}}
  - {name: login, users: 20, duration: 1h, http: {url: "/login?${secrets.KEY}"}, provide: {token: {json: /token}}}
  - {name: report, after: [buy], rate: 1/s, duration: 1s, http: {url: /report}}
`

func TestADryRunShowsRequestsResponsesAndErrors(t *testing.T) {
	t.Setenv("KEY", "k7f3a9")
	var mu sync.Mutex
	var paths []string
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		paths = append(paths, r.URL.Path)
		mu.Unlock()
		w.Header()["Date"] = nil
		switch r.URL.Path {
		case "/login":
			_, _ = io.WriteString(w, `{"token": "t1", "key": "`+r.URL.RawQuery+`"}`)
		case "/cart":
			http.Redirect(w, r, "/cart/"+strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), http.StatusFound)
		default:
			_, _ = io.WriteString(w, "\x1b[2Jnot yet")
		}
	}))
	defer target.Close()
	job := jobFile(t, strings.ReplaceAll(jobToTry, "URL", target.URL))
	code, out, stderr := windtunnel(t, "run", job, "--once")
	require.Equal(t, exitcode.Failed, code, "%s%s", out, stderr)
	mu.Lock()
	require.Equal(t, []string{"/login", "/cart", "/pay"}, paths)
	mu.Unlock()
	out = regexp.MustCompile(`after .*?\)`).ReplaceAllString(strings.ReplaceAll(out, target.URL, "URL"), "after TIME")
	out = regexp.MustCompile(`  [<>] (Host|Content-(Length|Type)): .*\n`).ReplaceAllString(out, "")
	require.Equal(t, `
login
  > GET URL/login?***
  < 200 OK
  <
  < {"token": "t1", "key": "***"}
  ${token} is t1
  ok after TIME

buy cart
  > GET URL/cart
  > Authorization: Bearer t1
  < 302 Found
  < Location: /cart/t1
  <
  < <a href="/cart/t1">Found</a>.
  ok after TIME

buy pay
  > GET URL/pay
  < 200 OK
  <
  < `+"\ufffd"+`[2Jnot yet
  FAILED after TIME: check: the body does not contain "paid"

report
  not tried: it starts after buy

2 of 3 requests ok
`, out)

	code, out, _ = windtunnel(t, "run", target.URL+"/login", "--once")
	require.Zero(t, code, out)
	require.Contains(t, out, "\n1 of 1 requests ok\n")
	for _, flags := range [][]string{{"--gate", "127.0.0.1:1"}, {"--rate", "1/s"}, {"--threshold", "p95 < 1s"}} {
		code, _, stderr := windtunnel(t, append([]string{"run", target.URL, "--once"}, flags...)...)
		require.Equal(t, exitcode.Usage, code)
		require.Contains(t, stderr, "--once: leave out "+flags[0]+": ")
	}
}

func TestADryRunSaysThatItWritesNoResult(t *testing.T) {
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer target.Close()
	result := filepath.Join(t.TempDir(), "results.json")
	code, _, stderr := windtunnel(t, "run", target.URL, "--once", "--out", result)
	require.Zero(t, code, stderr)
	require.Contains(t, stderr, "warning: --out is not written")
	require.NoFileExists(t, result)
}

func TestFlagsOverrideTheRateAndDurationOfAJobFile(t *testing.T) {
	server := newLoggingTarget(t, func(int, *http.Request) int { return http.StatusOK }) // counts requests
	job := jobFile(t, "name: long\nthresholds: {send_lag_p99: 1h}\ntarget: "+server.URL+"\n"+
		`workflows: [{name: a, rate: 50/s, duration: 5h, http: {url: /}}]`)
	code, out, stderr := windtunnel(t, "run", job, "--rate", "20/s", "--for", "200ms")
	require.Zero(t, code, "%s%s", out, stderr)
	require.Equal(t, 4, server.received)
}

func TestRandomValuesDifferBetweenDryRunsUnlessTheJobHasASeed(t *testing.T) {
	paths := make(chan string, 2)
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { paths <- r.URL.Path }))
	defer target.Close()
	for seed, same := range map[string]bool{"": false, "seed: 7": true} {
		job := jobFile(t, "name: a\ntarget: "+target.URL+"\n"+seed+
			"\nworkflows: [{name: a, rate: 1/s, duration: 1s, http: {url: '/${uuid}'}}]")
		for range 2 {
			code, out, stderr := windtunnel(t, "run", job, "--once")
			require.Zero(t, code, "%s%s", out, stderr)
		}
		first, second := <-paths, <-paths
		require.Equal(t, same, first == second, seed)
	}
}

func TestOnceSendsAWorkflowWithoutARateOrUsers(t *testing.T) {
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer target.Close()
	for _, steps := range []int{1, 256} {
		text := "name: j\ntarget: " + target.URL + "\nworkflows:\n- name: day\n  steps:\n"
		for i := range steps {
			text += fmt.Sprintf("  - {name: like%d, http: {method: POST, url: /likes}}\n", i)
		}
		code, out, stderr := windtunnel(t, "run", jobFile(t, text), "--once")
		require.Zero(t, code, "%s%s", out, stderr)
		require.Contains(t, out, fmt.Sprintf("%d of %[1]d requests ok", steps))
	}
}
