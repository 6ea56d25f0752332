package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

func TestASecretCrossesTheNetworkInTheClearOnlyWithTheFlag(t *testing.T) {
	t.Setenv("KEY", "k7f3a9c1")
	gate := start(t, "gate", "--listen", "127.0.0.1:0").address     // starts a gate as a child process
	nonLoopback := strings.Replace(gate, "127.0.0.1", "0.0.0.0", 1) // still an address of this machine
	accounts := filepath.Join(t.TempDir(), "accounts.csv")
	require.NoError(t, os.WriteFile(accounts, []byte("user,password\nann,k7f3a9c1\n"), 0o600))
	for keys, hasSecret := range map[string]bool{
		`http: {url: /products}`: false, `http: {bearer: "${secrets.KEY}"}`: true,
		`http: {headers: {X-Api-Key: "${env.KEY}"}}`: true, `http: {basic: "ann:k7f3a9c1"}`: true,
		`steps: [{name: login, http: {json: {password: k7f3a9c1}}}]`:         true,
		`data: {file: '` + accounts + `'}, http: {form: {p: "${password}"}}`: true,
	} {
		job := jobFile(t, "{name: a, target: 'http://127.0.0.1:1', datacenters: [absent], "+
			"workflows: [{name: a, rate: 1/s, duration: 1s, "+keys+"}]}")
		code, _, stderr := windtunnel(t, "run", job, "--detach", "--gate", nonLoopback)
		if !hasSecret {
			require.Zero(t, code, stderr)
			continue
		}
		require.Equal(t, exitcode.Usage, code, keys)
		require.Contains(t, stderr, "windtunnel token client")
		for _, allowed := range [][]string{{nonLoopback, "--insecure"}, {gate}} {
			code, _, stderr = windtunnel(t, append([]string{"run", job, "--detach", "--gate"}, allowed...)...)
			require.Zero(t, code, stderr)
		}
	}
}
