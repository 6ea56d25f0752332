package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const jobWithSecrets = `
name: secret
target: URL
x-common: &common {rate: 40/s, duration: 500ms}
workflows:
  - name: login
    <<: *common
    http: {url: "/login?key=${secrets.KEY}", basic: "ann:${secrets.KEY}"}
    provide: {token: {json: /token}, line: {json: /line}}
    checks: {json: {/token: none}}
  - {name: redirected, <<: *common, http: {url: "/to/${secrets.KEY}", redirects: 5, json: {key: "${secrets.KEY}"}}}
  - {name: steps, <<: *common, steps: [{name: one, http: {bearer: "${secrets.KEY}"}, provide: {a: {json: /none}}}]}
  - {name: plain, <<: *common, http: {bearer: "${secrets.KEY}"}, provide: {token: {json: /token}, line: {json: /line}}}
  - name: refused
    <<: *common
    after: [plain]
    http: {headers: {X-Key: "${secrets.KEY} ${plain.line}"}}
`

// A target repeats the secret in all parts of its answers. No output may have it, in any form.
func TestSecretsAreShownNowhere(t *testing.T) {
	need.Unix(t)
	need.Long(t)
	const secret = `k&y"7f3a9`
	t.Setenv("KEY", secret)
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("a redirect to another host was followed")
	}))
	defer other.Close()
	var received, without atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		body, _ := io.ReadAll(r.Body)
		_, password, _ := r.BasicAuth()
		all := r.URL.Query().Get("key") + r.URL.Path + r.Header.Get("Authorization") + string(body) + password
		if !strings.Contains(all, secret) {
			without.Add(1)
		}
		w.Header().Set("X-Key", secret)
		if strings.HasPrefix(r.URL.Path, "/to/") {
			http.Redirect(w, r, strings.Replace(other.URL, "127.0.0.1", "localhost", 1)+"/"+secret, http.StatusFound)
			return
		}
		_, _ = io.WriteString(w, `{"token": "k&y\"7f3a9", "line": "a\nb"}`)
	}))
	defer target.Close()
	up := start(t, "up", "--listen", "127.0.0.1:0", "--web", "127.0.0.1:0", "--verbose", "--workers", "3")
	gate := regexp.MustCompile(`--gate (\S+);`).FindStringSubmatch(up.said)[1]
	site := up.next(t, `see (http://\S+)/`)

	folder := t.TempDir()
	args := []string{
		"run", jobFile(t, strings.Replace(jobWithSecrets, "URL", target.URL, 1)), "--gate", gate, "--verbose",
	}
	for _, output := range []string{"out", "html", "markdown", "junit", "csv", "json"} {
		args = append(args, "--"+output, filepath.Join(folder, output))
	}
	_, said, problems := windtunnel(t, args...)
	require.Contains(t, said, "its target with what was provided", problems)
	require.EqualValues(t, 80, received.Load(), said)
	require.Zero(t, without.Load())

	shown := map[string]string{"run": said + problems, "page": get(t, site)}
	page := regexp.MustCompile(`jobs/\w+`).FindString(shown["page"])
	shown["job's page"] = get(t, site+"/"+page) + get(t, site+"/"+page+"/events")
	shown["metrics"] = get(t, site+"/metrics")
	_, status, _ := windtunnel(t, "status", strings.TrimPrefix(page, "jobs/"), "--gate", gate)
	shown["status"] = status
	files, err := filepath.Glob(filepath.Join(folder, "*"))
	require.NoError(t, err)
	require.Len(t, files, 6)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		shown[file] = string(text)
	}
	require.NoError(t, up.Process.Signal(os.Interrupt))
	rest, err := io.ReadAll(up.lines)
	require.NoError(t, err)
	require.Zero(t, up.stop())
	shown["nodes"] = string(rest) + up.problems.String()
	for where, text := range shown {
		require.NotEmpty(t, text, where)
		require.NotContains(t, text, "7f3a9", where)
		require.NotContains(t, text, "YW5uOmsmeSI3ZjNhOQ", where) // ann:…, as basic authentication has it
	}
}

func TestAFlagCanNameASecret(t *testing.T) {
	t.Setenv("KEY", "k7f3a9")
	var got atomic.Value
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got.Store(r.Header.Get("Authorization"))
	}))
	defer target.Close()
	code, said, problems := windtunnel(t, "run", "--url", target.URL, "--rate", "10/s", "--for", "100ms",
		"-H", "Authorization: Bearer ${secrets.KEY}", "--threshold", "requests >= 1")
	require.Equal(t, "Bearer k7f3a9", got.Load(), "%d%s%s", code, said, problems)
	require.NotContains(t, said+problems, "k7f3a9")
}
