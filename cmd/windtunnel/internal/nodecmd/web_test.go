package nodecmd

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/internal/loadtest/cluster"
)

// Somebody opens the page of a job just when the gate forgets it: the page ends, and says why it is empty.
func TestThePageOfAForgottenJobSaysSo(t *testing.T) {
	t.Parallel()
	config := gate.DefaultConfig()
	config.Listen = "127.0.0.1:0"
	node, address, err := cluster.StartGate("gate", config, cluster.Host{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	defer func() { require.NoError(t, node.Stop(t.Context())) }()
	console := &remote.Process{Console: &console.Console{
		Ctx: t.Context(), StopNow: t.Context(), Out: io.Discard, Err: io.Discard,
	}}
	pages := newJobPages(console, node.Role().(*gate.Gate), address)
	defer pages.stop()

	pages.mu.Lock()
	page, err := pages.openPage("j1", gate.JobReport{Name: "checkout"})
	pages.mu.Unlock()
	require.NoError(t, err)
	site := httptest.NewServer(page)
	defer site.Close()
	response, err := http.Get(site.URL + "/events")
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body) // until the page ends
	require.NoError(t, err)
	events := string(body)
	require.Contains(t, events, "has no such job")
	require.Contains(t, events, "event: ended")
}
