package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

func TestNoReportOverwritesAnInput(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	files := map[string]string{
		"users.csv": "email\nann@shop.example\n", "order.json": `{"item": 7}`, "token": "a token",
		"results.json": string(released(t, "cd3ad208/results.json")),
		"other.json":   `{"name": "other", "workflows": []}`,
		"job.yaml": "name: shop\ntarget: builtin\nworkflows:\n  - {name: order, users: 1, iterations: 1, " +
			"data: {file: users.csv}, http: {url: '/?user=${email}', body_file: order.json}}\n",
	}
	at := func(name string) string { return filepath.Join(folder, name) }
	for name, text := range files {
		require.NoError(t, os.WriteFile(at(name), []byte(text), 0o600))
	}
	const nobody = need.RefusingAddress
	for _, args := range [][]string{
		{"run", at("job.yaml"), "--csv", at("users.csv")},
		{"run", at("job.yaml"), "--samples", at("users.csv")},
		{"run", at("job.yaml"), "--once", "--report", at("order.json")},
		{"run", at("job.yaml"), "--out", at("other.json")},
		{"run", "http://" + nobody, "-d", "@" + at("order.json"), "--json", at("order.json")},
		{"follow", "j1", "--gate", nobody, "--join", "@" + at("token"), "--out", at("token")},
		{"results", "j1", "--gate", nobody, "--out", at("job.yaml")},
		{"sim", "--incident", at("results.json"), "--junit", at("results.json")},
		{"test", "--replay", at("order.json"), "--summary", at("order.json")},
	} {
		code, _, problems := windtunnel(t, args...)
		require.Equal(t, exitcode.Usage, code, args)
		require.Contains(t, problems, "would overwrite the", args)
	}
	for name, text := range files {
		now, err := os.ReadFile(at(name))
		require.NoError(t, err)
		require.Equal(t, text, string(now))
	}
}
