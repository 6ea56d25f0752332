package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/browser"
	"github.com/windtunnel/windtunnel/internal/loadtest/metrics"
)

// get returns the body of a page. For a stream, it reads until the stream ends.
func get(t *testing.T, url string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "%s: %s", url, text)
	return string(text)
}

// A gate has a list of its jobs, a page for each, and metrics that Prometheus' own linter accepts.
func TestClusterCanBeWatchedInABrowser(t *testing.T) {
	need.Long(t)
	t.Parallel()
	up := start(t, "up", "--listen", "127.0.0.1:0", "--web", "127.0.0.1:0")
	gate := regexp.MustCompile(`--gate (\S+);`).FindStringSubmatch(up.firstLine)[1]
	site := up.awaitMatch(t, `see (http://\S+)/`)
	require.Contains(t, get(t, site), "No job yet")

	job := strings.Replace(shortJob, "name: short", `name: "<i>short</i>"`, 1)
	code, said, problems := windtunnel(t, "run", jobFile(t, job), "--gate", gate)
	require.Zero(t, code, "%s%s", said, problems)

	list := get(t, site)
	require.Contains(t, list, "&lt;i&gt;short&lt;/i&gt;")
	page := regexp.MustCompile(`jobs/\w+`).FindString(list)
	require.NotEmpty(t, page, list)
	first := get(t, site+"/"+page)
	require.Contains(t, first, ">120<", "the page has the count without JavaScript, as curl would see it")
	require.Contains(t, first, ">passed<")
	require.Contains(t, get(t, site+"/"+page+"/update"), ">passed<")
	if b, found := browser.Find(); found {
		for after := 2 * time.Second; ; after *= 2 { // the browser may need long on a busy machine
			shown, err := b.Text(t.Context(), site+"/"+page, after)
			require.NoError(t, err)
			if strings.Contains(shown, ">120<") {
				break
			}
			require.Less(t, after, time.Minute, shown)
		}
	}

	text := get(t, site+"/metrics")
	for _, role := range []string{"", "gate", "manager", "worker"} {
		for _, m := range metrics.Metrics(role) {
			// This cluster has no certificates, and the job no steps or iterations.
			if !regexp.MustCompile(`certificate|_step_|iterations`).MatchString(m.Name) {
				require.Contains(t, text, "\n"+m.Name)
			}
		}
	}
	require.Equal(t, "ready\n", get(t, site+"/readyz"))
	require.Equal(t, "alive\n", get(t, site+"/healthz"))
	require.Regexp(t, `windtunnel_job_requests_total{job="\w+",name="<i>short</i>",node="gate",outcome="ok"} 120`, text)
	require.Regexp(t, `windtunnel_workflow_requests_total{job="\w+",.*,outcome="ok",workflow="\w+"} [1-9]`, text)
	mistakes, err := promlint.New(strings.NewReader(text)).Lint()
	require.NoError(t, err)
	require.Empty(t, mistakes)
	if runtime.GOOS != "windows" { // Windows has no SIGTERM.
		require.Zero(t, up.stop(), up.stderrText)
	}
}

// The page of a run is updated while it runs, and has the verdict at its end.
func TestRunCanBeWatchedInABrowser(t *testing.T) {
	need.Long(t)
	t.Parallel()
	running := make(chan struct{})
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-running }))
	defer target.Close()
	unblock := sync.OnceFunc(func() { close(running) })
	defer unblock()
	job := strings.NewReplacer("builtin", target.URL, "timeout: 20s", "timeout: 5m").Replace(shortJob)
	run := start(t, "run", jobFile(t, job), "--web", "127.0.0.1:0")
	site := regexp.MustCompile(`see (http://\S+)/`).FindStringSubmatch(run.firstLine)[1]
	require.Contains(t, get(t, site), "short")
	until := func(text string) (content string) {
		for !strings.Contains(content, text) {
			content = get(t, site+"/update")
		}
		return content
	}
	until(">running<")
	unblock() // the target now responds to the requests, and the job can end
	require.Contains(t, until(">passed<"), ">120<")
	require.NoError(t, run.Wait())
}

// A request with another Host header is refused. Otherwise a web site could read results through DNS rebinding.
func TestPagesRefuseAForeignHostHeader(t *testing.T) {
	t.Parallel()
	job := strings.Replace(shortJob, "duration: 2s", "duration: 10m", 1)
	run := start(t, "run", jobFile(t, job), "--web", "127.0.0.1:0")
	site := regexp.MustCompile(`see (http://\S+)/`).FindStringSubmatch(run.firstLine)[1]
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, site, http.NoBody)
	require.NoError(t, err)
	request.Host = "shop.example"
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	answer.Body.Close()
	require.Equal(t, http.StatusForbidden, answer.StatusCode)
	_ = run.Process.Signal(os.Interrupt)
}
