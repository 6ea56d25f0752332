package main

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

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
