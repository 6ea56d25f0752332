package main

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestMistakesInACommandLineAreExplained(t *testing.T) {
	target := httptest.NewServer(http.NotFoundHandler())
	defer target.Close()
	url := target.URL
	const quotes = "put a value with spaces in quotes: "
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"run", "--url", url, "--rate", "100", "per", "second"}, quotes + "--rate '100 per second'"},
		{[]string{"run", "--url", url, "--rate", "100", "/", "s", "--for", "1s"}, quotes + "--rate '100 / s'"},
		{[]string{"run", "--url", url, "--for", "30", "s"}, quotes + "--for '30 s'"},
		{[]string{"run", "--url", url, "-H", "Accept:", "text/plain"}, quotes + "-H 'Accept: text/plain'"},
		{[]string{"run", url, "--threshold=p95", "<", "1s"}, quotes + "--threshold 'p95 < 1s'"},
		{nil, "Run a load test and show its result.\n"},
		{[]string{"rnu"}, "; see `windtunnel --help`"},
		{[]string{"run", "a.yaml", "--detach", "b.yaml"}, "unexpected argument b.yaml; see `windtunnel run --help`\n"},
		{[]string{"run", "a.yaml", "-X", "PUT"}, "described by a.yaml: leave out"},
		{[]string{"run", "--stages", "10/s:1s", "main.go"}, "described by main.go: leave out"},
		{[]string{"run", "127.0.0.1:8080/a", "--rate", "10/s"}, "write http://127.0.0.1:8080/a"},
		{[]string{"run", url, "--duration", "1s"}, "unknown flag --duration: write --for 30s"},
		{[]string{"run", url, "-c", "10"}, "unknown flag -c: write --users 20"},
		{[]string{"run", url, "-e", "A=b"}, "unknown flag -e: write NAME=VALUE before the command"},
		{[]string{"run", url, "--json", `{"user": "ann"}`}, "send a body with -d"},
		{[]string{"run", url, "--rate", "1/s", "--iterations", "5"}, "--iterations: "},
		{[]string{url}, "write windtunnel run " + url},
	} {
		var out bytes.Buffer
		console := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out}
		require.Equal(t, exitcode.Usage, execute(console, c.args), c.args)
		require.Contains(t, out.String(), c.want, c.args)
	}
}

// If the order were reversed, the user would correct a file or wait for the network, only to learn of a mistake in the
// command line afterwards.
func TestACommandLineIsCheckedBeforeFilesAndTheNetwork(t *testing.T) {
	const nobody = need.RefusingAddress
	missing := filepath.Join(t.TempDir(), "missing")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"token", "wroker"}, `role "wroker": must be manager, worker or client`},
		{[]string{"token", "client", "--authority", missing}, "a client needs a name"},
		{[]string{"token", "worker", "--authority", missing, "--valid", "1s"}, "valid for 1s: must be 1m"},
		{[]string{"gate", "--authority", missing, "--retention", "48h"}, "retention is 48h0m0s, must be"},
		{[]string{"gate", "--authority", missing, "--ledger", "etc://x"}, "--ledger: "},
		{[]string{"manager", "--datacenter", "a", "--gate", nobody, "--join=x", "--heartbeat=1h"}, "heartbeat is 1h"},
		{[]string{"worker", "--name", "w", "--manager", nobody, "--join=x", "--cores=0"}, "cores is 0, must be 1"},
		{[]string{"run", "http://" + nobody, "--gate", nobody, "--tls-cert", "x"}, "are needed together"},
		{[]string{"follow", "j1", "--gate", nobody, "--threshold", "p95 <"}, `--threshold: "p95 <": `},
		{[]string{"cancel", "j1", "--gate", nobody, "--reason", strings.Repeat("x", 1025)}, "must have at most 1024"},
		{[]string{"sim", "--shrink=-1s", "--out", missing}, "--shrink must not be negative"},
	} {
		var out bytes.Buffer
		console := &console.Console{Ctx: t.Context(), StopNow: t.Context(), Out: &out, Err: &out}
		require.Equal(t, exitcode.Usage, execute(console, c.args), c.args)
		require.Contains(t, out.String(), c.want, c.args)
		require.NoDirExists(t, missing)
	}
}
