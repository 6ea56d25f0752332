package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
)

// serveOrders starts a service that accepts only the latest token and the latest order. It returns its URL, and a
// function that returns the orders that were paid.
func serveOrders(t *testing.T, password string) (address string, paid func() []string) {
	var mu sync.Mutex
	var token string
	var orders int
	var payments []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var sent struct{ Password string }
		_ = json.NewDecoder(r.Body).Decode(&sent) // Only a login has a body.
		switch {
		case r.URL.Path == "/login" && sent.Password == password:
			token = rand.Text()
			fmt.Fprintf(w, `{"token": %q}`, token)
		case r.Header.Get("Authorization") != "Bearer "+token:
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/orders":
			orders++
			fmt.Fprintf(w, `{"id": %d}`, orders)
		case r.URL.Path == fmt.Sprintf("/orders/%d/pay", orders):
			payments = append(payments, r.URL.Path)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return payments
	}
}

func TestARecordedJourneyRunsWithNewIDsAndTokens(t *testing.T) {
	const password = "open sesame"
	service, paid := serveOrders(t, password)
	file := filepath.Join(t.TempDir(), "journey.yaml")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	printed, out := io.Pipe()
	code := make(chan int, 1)
	go func() {
		defer out.Close()
		c := &console.Console{Ctx: ctx, StopNow: t.Context(), Out: out, Err: out, Data: out}
		code <- execute(c, []string{"init", file, "--record", service})
	}()
	lines := bufio.NewReader(printed)
	first, err := lines.ReadString('\n')
	require.NoError(t, err)
	rest := make(chan []byte, 1)
	go func() {
		text, _ := io.ReadAll(lines) // A pipe that is closed gives no error.
		rest <- text
	}()
	proxy := regexp.MustCompile(`http://\S+`).FindString(first)
	var login struct{ Token string }
	for _, path := range []string{"/orders", "/login", "/orders", "/orders/1/pay"} {
		body := map[string]string{"/login": `{"password": "` + password + `"}`}[path]
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, proxy+path, strings.NewReader(body))
		require.NoError(t, err)
		if login.Token != "" {
			request.Header.Set("Authorization", "Bearer "+login.Token)
		}
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		_ = json.NewDecoder(response.Body).Decode(&login) // Only a login responds with a token.
		require.NoError(t, response.Body.Close())
	}
	interrupt()
	require.Equal(t, exitcode.OK, <-code)
	require.Regexp(t, `(?s)1  401 POST /orders\n.*PASSWORD \(first in post-login\)`, string(<-rest))
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NotContains(t, string(text), password)
	require.NotContains(t, string(text), login.Token)

	t.Setenv("PASSWORD", password)
	exit, said := testCommandLine(t, "run", file, "--once")
	require.Equal(t, exitcode.OK, exit, said)
	require.Equal(t, []string{"/orders/1/pay", "/orders/2/pay"}, paid())
	require.Contains(t, runInit(t, exitcode.Usage, file, "--record", service), "exists")
	require.Contains(t, runInit(t, exitcode.Usage, "--listen", ":0"), "needs a --record URL")
}
