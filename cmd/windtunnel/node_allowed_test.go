package main

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAJobAtATargetThatIsNotAllowedIsRefusedBeforeAnythingIsSent(t *testing.T) {
	t.Parallel()
	var received atomic.Int64
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { received.Add(1) }))
	defer target.Close()
	up := start(t, "up", "--listen", "127.0.0.1:0", "--datacenters", "dc", "--workers", "1", "--allow-targets", "::1")
	gate := regexp.MustCompile(`--gate (\S+);`).FindStringSubmatch(up.firstLine)[1]
	code, out, problems := windtunnel(t, "run", target.URL, "--rate", "50/s", "--for", "200ms", "--gate", gate)
	require.Equal(t, 4, code, problems)
	require.Contains(t, out, "the target 127.0.0.1 is not allowed: the worker's --allow-targets does not list it")
	require.Zero(t, received.Load())
}

func TestAListOfTargetsWithAMistakeIsRefused(t *testing.T) {
	t.Parallel()
	code, _, problems := windtunnel(t, "worker", "--name", "a", "--allow-targets", "10.0.0.0/8,http://shop.example")
	require.Equal(t, 2, code)
	require.Contains(t, problems, `--allow-targets: "http://shop.example" is no address, network or host name`)
}
