//go:build unix

package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// The job that the manual shows runs with the command that the manual gives, here for a shorter time.
func TestTheManualsExampleOfAWorkloadInGoRuns(t *testing.T) {
	need.Long(t)
	text, err := os.ReadFile("../../docs/load/jobs.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n## Workloads in Go\n")
	job := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(section)[1]
	arguments := regexp.MustCompile(`windtunnel run job.yaml --program (\S+)\n`).FindStringSubmatch(section)
	require.NotNil(t, arguments)

	var pages, logins atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/login" {
			logins.Add(1)
		} else {
			pages.Add(1)
		}
	}))
	defer target.Close()
	job = strings.NewReplacer("http://127.0.0.1:8080", target.URL, "50/s", "10/s", "30s", "1s").Replace(job) +
		"  - {name: login, rate: 5/s, duration: 1s, http: {url: /login}}\n" +
		"thresholds: {send_lag_p99: 1m, not_started: 100%}\ndatacenters: [dc-a]\n"
	out := filepath.Join(t.TempDir(), "results.json")
	program, err := filepath.Abs(filepath.Join("..", "..", arguments[1]))
	require.NoError(t, err)
	code, said, problems := windtunnel(t, "run", jobFile(t, job), "--program", program, "--out", out)
	require.Equal(t, exitcode.OK, code, "%s%s", said, problems)
	require.EqualValues(t, 20, pages.Load(), "two steps each")
	require.EqualValues(t, 5, logins.Load(), "the program sends requests of job files, too")
	require.Len(t, readResults(t, out).Workflows[0].Steps, 2)
}

func TestAProgramThatCannotBeBuiltIsRefused(t *testing.T) {
	job := jobFile(t, "name: a\ntarget: http://127.0.0.1\n"+
		"workflows: [{name: a, rate: 1/s, duration: 1s, function: f}]\n")
	code, _, problems := windtunnel(t, "run", job)
	require.Equal(t, exitcode.Usage, code)
	require.Contains(t, problems, "--program ./PATH")
	code, _, problems = windtunnel(t, "run", job, "--program", "./nothing")
	require.Equal(t, exitcode.Usage, code)
	require.Contains(t, problems, "./nothing cannot be built")
	broken := filepath.Join(t.TempDir(), "broken")
	require.NoError(t, os.WriteFile(broken, []byte("#!/bin/sh\nexit 3\n"), 0o700))
	code, _, problems = windtunnel(t, "run", job, "--program", broken)
	require.NotEqual(t, exitcode.OK, code)
	require.Contains(t, problems, "--program has ended: exit status 3")
}
