package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// secureCluster is a cluster whose nodes have certificates.
type secureCluster struct {
	t         *testing.T
	authority string // the folder of the certificate authority
	decisions string // the file in which the gate logs what it has allowed and refused
	gate      *node
	site      string // the URL of the gate's web pages
	manager   *node
}

// token returns the path of a file with a token.
func (s *secureCluster) token(role, name string) string {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "token")
	require.NoError(s.t, os.WriteFile(path, []byte("old"), 0o644))
	args := []string{"token", role, "--authority", s.authority, "--out", path}
	if name != "" {
		args = append(args, name)
	}
	code, _, problems := windtunnel(s.t, args...)
	require.Zero(s.t, code, problems)
	file, err := os.Stat(path)
	require.NoError(s.t, err)
	if runtime.GOOS != "windows" { // Windows has no permission bits.
		require.Zero(s.t, file.Mode().Perm()&0o077, "only its owner may read it")
	}
	return path
}

// requireListed checks what a client sees in the list of jobs.
func (s *secureCluster) requireListed(client, want string) {
	s.t.Helper()
	code, out, problems := windtunnel(s.t, "list", "--gate", s.gate.address, "--join", client)
	require.Zero(s.t, code, problems)
	require.Contains(s.t, out, want)
}

func startSecureCluster(t *testing.T) *secureCluster {
	folder := t.TempDir()
	s := &secureCluster{
		t: t, authority: filepath.Join(folder, "authority"), decisions: filepath.Join(folder, "decisions.json"),
	}
	s.gate = start(t, "gate", "--listen", "127.0.0.1:0", "--authority", s.authority, "--decisions", s.decisions,
		"--web", "127.0.0.1:0", "--open-pages")
	s.site = s.gate.awaitMatch(t, `see (http://\S+)/`)
	s.manager = start(t, "manager", "--datacenter", "dc", "--listen", "127.0.0.1:0", "--gate", s.gate.address,
		"--join", "@"+s.token("manager", ""))
	start(t, "worker", "--name", "w", "--manager", s.manager.address, "--join", "@"+s.token("worker", ""))
	return s
}

func TestAClusterWithCertificatesEnforcesPermissions(t *testing.T) {
	t.Parallel()
	s := startSecureCluster(t)
	var received atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Add(1) }))
	defer target.Close()
	ann, ben := "@"+s.token("client", "ann"), "@"+s.token("client", "ben")
	file := jobFile(t, `
name: secure
target: `+target.URL+`
thresholds: {send_lag_p99: 1m, not_started: 100%, unwindowed: 100%}
workflows: [{name: request, rate: 50/s, duration: 200ms, http: {url: /}}]
`)
	run := []string{"run", file, "--gate", s.gate.address}
	code, out, problems := windtunnel(t, append(run, "--join", ann)...)
	require.Zero(t, code, out+problems)
	job := regexp.MustCompile(`\(job (\w+)\)`).FindStringSubmatch(out)[1]

	page := get(t, s.site+"/jobs/"+job+"/update")
	require.Contains(t, page, ">passed<", "open pages show all jobs")
	jobs := get(t, s.site+"/")
	require.Contains(t, jobs, job+" of ann")
	require.Contains(t, jobs, `<td class="wide">dc</td><td>manager-dc</td>`)

	stranger := start(t, "gate", "--listen", "127.0.0.1:0", "--authority", filepath.Join(t.TempDir(), "other"),
		"--web", "127.0.0.1:0")
	closed, err := http.Get(stranger.awaitMatch(t, `see (http://\S+)`))
	require.NoError(t, err)
	require.NoError(t, closed.Body.Close())
	require.Equal(t, http.StatusForbidden, closed.StatusCode)
	run[len(run)-1] = stranger.address + "," + s.gate.address
	code, out, problems = windtunnel(t, append(run, "--join", ann)...)
	require.Zero(t, code, "one of two gates refuses the client: "+out+problems)
	run[len(run)-1] = s.gate.address

	status := []string{"status", job, "--gate", s.gate.address}
	code, _, problems = windtunnel(t, append(status, "--join", ann)...)
	require.Zero(t, code, problems)
	s.requireListed(ann, job)
	s.requireListed(ben, "no jobs")
	toStranger := []string{"status", job, "--join", ann, "--gate", stranger.address}
	toManager := []string{"status", job, "--join", ann, "--gate", s.manager.address}
	for want, args := range map[string][]string{
		"the job belongs to ann":                                 append(status, "--join", ben),
		"accepts only clients with a certificate":                status,
		"the token is for a worker, and this is a client":        append(run, "--join", "@"+s.token("worker", "")),
		"has the certificate of manager":                         toManager,
		"its --authority is no copy of that of the other gates":  toStranger,
		"--join: this is no token":                               append(run, "--join", "secret"),
		"--tls-cert, --tls-key and --tls-ca are needed together": append(run, "--tls-cert", "x"),
		"accepts only clients with a certificate: ":              run,
	} {
		code, out, problems := windtunnel(t, args...)
		require.NotZero(t, code, want)
		require.Contains(t, out+problems, want)
		require.NotContains(t, out+problems, "secret")
	}
	require.EqualValues(t, 2*10, received.Load(), "only ann's jobs were run")

	found := s.loggedDecisions()
	for _, want := range []string{
		"manager manager-dc: get a certificate allowed", "worker w: get a certificate allowed",
		"client ann: job.submit " + job + " allowed", "client ben: job.status " + job + " refused",
		"unknown node at 127.0.0.1: connect refused",
	} {
		require.Contains(t, found, want)
	}
}

// loggedDecisions returns the gate's decisions.
func (s *secureCluster) loggedDecisions() (found []string) {
	logged, err := os.ReadFile(s.decisions)
	require.NoError(s.t, err)
	for line := range strings.Lines(string(logged)) {
		var d struct {
			Who, What string
			Allowed   bool
		}
		require.NoError(s.t, json.Unmarshal([]byte(line), &d))
		verdict := " refused"
		if d.Allowed {
			verdict = " allowed"
		}
		found = append(found, d.Who+": "+d.What+verdict)
	}
	return found
}
