package load

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/load/datafile"
	loadhttp "github.com/windtunnel/windtunnel/core/load/http"
	"github.com/windtunnel/windtunnel/core/load/steps"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/loadtest/jobfile"
)

// runFile runs a workflow with the given keys of a job file, as a worker gets it. Its files are in folder. f is nil
// unless the workflow names a function.
func runFile(t require.TestingT, folder, target, keys string, f Function) (counted stats.Tally) {
	job, err := jobfile.Parse(filepath.Join(folder, "job.yaml"),
		[]byte("{name: a, target: '"+target+"', workflows: [{name: a, "+keys+"}]}"))
	require.NoError(t, err)
	var w protocol.WorkflowSpec
	require.NoError(t, wire.Unmarshal(wire.Marshal(&job.Spec.Workflows[0]), &w))
	requests, err := steps.New(loadhttp.Config{})
	require.NoError(t, err)
	requests.DataFiles = datafile.Folder(folder)
	var runs load.Engine = requests
	if f != nil {
		runs = engine{function: f}
	}
	env := realClockEnv{booted: time.Now()}
	tally := load.Tally{Now: env.Now}
	require.NoError(t, runs.Run(context.Background(), env, load.Assignment{Plan: w.Plan, Target: w.Target}, &tally))
	tally.Drain(&counted)
	return counted
}

func folderWith(t *testing.T, name, content string) string {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	return folder
}

// figures returns everything in a tally that does not depend on the clock.
func figures(all stats.Tally) map[string]any {
	named := func(causes stats.Causes) map[string]uint64 {
		counts := map[string]uint64{}
		for _, c := range causes {
			counts[fmt.Sprint(c.Outcome, " ", c.Status, " ", c.Name)] = c.Count
		}
		return counts
	}
	requests, timed := all.InRequests(), cmp.Or(all.Measured, &all)
	timedRequests := timed.InRequests()
	found := map[string]any{
		"iterations": all.Counts, "causes of iterations": named(all.Causes), "examples": len(all.Failures),
		"requests": requests.Counts, "causes of requests": named(requests.Causes),
		"timed iterations": timed.Measures.Latency.Count(), "timed requests": timedRequests.Measures.Latency.Count(),
		"active": requests.Active.Count(),
	}
	for _, s := range all.Steps {
		found["step "+s.Name], found["causes of "+s.Name] = s.Counts, named(s.Causes)
	}
	return found
}

// misbehave fails in the way that the path names.
func misbehave(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/error":
		http.Error(w, "sorry", http.StatusInternalServerError)
	case "/busy":
		w.WriteHeader(http.StatusServiceUnavailable)
	case "/drop":
		panic(http.ErrAbortHandler)
	case "/hang":
		<-r.Context().Done()
	case "/cut":
		w.Header().Set("Content-Length", "9")
	case "/malformed":
		conn, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(conn, "hello\r\n\r\n")
		conn.Close()
	case "/moved", "/loop", "/away", "/moved-to-error":
		to := map[string]string{"/moved": "/", "/loop": "/loop", "/away": "//localhost", "/moved-to-error": "/error"}
		http.Redirect(w, r, to[r.URL.Path], http.StatusFound)
	case "/gzip":
		w.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(w)
		_, _ = io.WriteString(packed, "Welcome")
		packed.Close()
	case "/long":
		_, _ = io.WriteString(w, strings.Repeat("Welcome", 200_000)+"Exception")
	default:
		http.SetCookie(w, &http.Cookie{Name: "session", Value: "1"})
		_, _ = io.WriteString(w, "Welcome "+r.Header.Get("X-User"))
	}
}

// journey returns steps that each GET one of the paths, both as text for a job file and as a function. Like many users'
// functions, f does not look at a status, and returns no error of its own. With onlyFirstFails, f stops after the first
// step, as the job file does when that step fails.
func journey(paths []string, onlyFirstFails bool) (text string, f Function) {
	for i, path := range paths {
		text += fmt.Sprintf("{name: s%d, http: {url: %s}},", i, path)
	}
	return "steps: [" + text + "]", func(ctx context.Context, user *User) error {
		for i, path := range paths {
			_ = user.Step(ctx, fmt.Sprint("s", i), func(ctx context.Context) error {
				body, err := fetch(ctx, user, user.URL(path))
				if path == "/gzip" && body != "Welcome" {
					return errors.New("the body is still compressed")
				}
				return err
			})
			if onlyFirstFails {
				break
			}
		}
		return nil
	}
}

func TestAFunctionGivesTheSameStatisticsAsAnEquivalentJobFile(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(misbehave))
	defer plain.Close()
	secure := httptest.NewUnstartedServer(http.HandlerFunc(misbehave))
	secure.EnableHTTP2, secure.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	folder := folderWith(t, "users.csv", "name\nann\nben\ncid\n")
	const row = "data: {file: users.csv}, http: {headers: {X-User: '${name}'}}, "
	for _, c := range []struct {
		target, paths, keys string // the base URL; the path of each step; further keys of the workflow
		failure             string // a part of the cause with which each user's last step fails, or "" if it passes
	}{
		{plain.URL, "/ /", "", ""},
		{plain.URL, "/ /error", "", "status 500"},
		{plain.URL, "/ /error", "checks: {status: [200, 500]}", ""},
		{plain.URL, "/ /busy", "http: {retries: 1}", "status 503"},
		{plain.URL, "/ /drop", "", "connection closed without an answer"},
		{plain.URL, "/hang /", "http: {timeout: 50ms}", "timeout"},
		{plain.URL, "/ /cut", "", "answer cut off"},
		{plain.URL, "/ /malformed", "", "malformed answer"},
		{plain.URL, "/ /moved", "http: {redirects: 2}, checks: {status: 200}", ""},
		{plain.URL, "/ /moved-to-error", "http: {redirects: 2}", "status 500"},
		{plain.URL, "/ /loop", "http: {redirects: 2}", "too many redirects"},
		{plain.URL, "/ /away", "http: {redirect_hosts: [login.invalid]}", "another host"},
		{plain.URL, "/ /away", "http: {redirects: 2}", "another host"},
		{plain.URL, "/moved /away", "checks: {status: 302}", ""},
		{plain.URL, "/ /gzip", "http: {compressed: true}, checks: {body: Welcome}", ""},
		{plain.URL, "/ /long", "checks: {without_body: Exception}", "contains"},
		{plain.URL, "/ /", "http: {keep_alive: false}", ""},
		{plain.URL, "/ /", row + "checks: {matches: 'Welcome ${name}$'}", ""},
		{plain.URL, "/ /", row + "checks: {without_body: '${name}'}", `contains "${name}"`},
		{plain.URL, "/ /", "checks: {headers: {Etag: }}", "no Etag"},
		{"http://" + need.RefusingAddress, "/ /", "", "connection refused"},
		{secure.URL, "/ /", "", "certificate"},
		{secure.URL, "/ /", "http: {insecure: true}", ""},
		{secure.URL, "/ /drop", "http: {insecure: true}", "stream reset"},
	} {
		t.Run(c.paths+" "+c.keys+" "+c.failure, func(t *testing.T) {
			keys := "users: 3, iterations: 1, " + strings.TrimPrefix(c.keys+", ", ", ")
			text, _ := journey(strings.Fields(c.paths), false)
			byFile := runFile(t, folder, c.target, keys+text, nil)
			_, f := journey(strings.Fields(c.paths), len(byFile.Steps) == 1)
			byFunction := runFile(t, folder, c.target, keys+"function: f", f)
			if c.target == secure.URL || strings.Contains(c.paths, "drop") {
				withoutTraffic(&byFile, &byFunction)
			}
			if c.failure == "certificate" { // On a busy machine, loading the system's roots makes it a slow failure.
				byFile.Measured, byFunction.Measured = nil, nil
			}
			want, got := figures(byFile), figures(byFunction)
			if c.failure == "timeout" { // On a busy machine, any request may time out while it connects.
				want, got = timeouts(byFile), timeouts(byFunction)
			}
			require.Equal(t, want, got)
			require.Equal(t, c.failure == "", byFunction.Counts.OK == 3)
			require.Contains(t, byFunction.Causes[0].String(), c.failure)
		})
	}
}

// timeouts returns the figures that do not depend on the phase in which a request has timed out.
func timeouts(all stats.Tally) map[string]any {
	return map[string]any{
		"iterations": all.Counts.Errors(), "requests": all.Requests.Counts.Errors(),
		"step": all.Steps[0].Counts.Errors(), "timed requests": figures(all)["timed requests"],
	}
}

// withoutTraffic removes the counts that depend on timing if there is TLS, or a connection breaks.
func withoutTraffic(tallies ...*stats.Tally) {
	for _, t := range tallies {
		all := []*stats.Counts{&t.Counts, &t.Requests.Counts}
		for i := range t.Steps {
			all = append(all, &t.Steps[i].Counts)
		}
		for _, c := range all {
			c.BytesSent, c.BytesReceived, c.Connected, c.Reused = 0, 0, 0, 0
		}
	}
}

func TestAResponseThatAFunctionRejectsKeepsItsTime(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(misbehave))
	defer server.Close()
	rejected := figures(runFile(t, "", server.URL, "users: 2, iterations: 1, function: f",
		asStep(stepGetting("/"), func(context.Context, *User) error { return errors.New("nothing was found") })))
	require.EqualValues(t, 2, rejected["timed requests"])
	require.Equal(t, map[string]uint64{"failed 200 nothing was found": 2}, rejected["causes of requests"])
}
