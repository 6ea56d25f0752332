package nodecmd

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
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

// The elapsed time of a job stands still from its end on, so it does not say when the job was accepted.
func TestThePageOfAnEndedJobCountsItsAgeUntilNow(t *testing.T) {
	t.Parallel()
	config, log := gate.DefaultConfig(), slog.New(slog.DiscardHandler)
	config.Listen = "127.0.0.1:0"
	node, address, err := cluster.StartGate("gate", config, cluster.Host{Log: log})
	require.NoError(t, err)
	defer func() { require.NoError(t, node.Stop(t.Context())) }()
	user, stop, err := (&remote.Process{}).StartClient(address, log, 0)
	require.NoError(t, err)
	defer stop()
	job, err := user.Submit(t.Context(), "key", protocol.JobSpec{
		Name: "waits", Datacenters: []string{"absent"}, Workflows: []protocol.WorkflowSpec{{
			Name: "a", Engine: "scripted", Cores: 1, Plan: load.Plan{Rate: load.PerSecond(1), Duration: time.Second},
			Target: load.Target{Method: "GET", URL: "http://127.0.0.1:1/", Timeout: time.Second},
		}},
	})
	require.NoError(t, err)
	_, err = user.Cancel(t.Context(), job.Job, "")
	require.NoError(t, err)
	result, err := user.Follow(job).Wait(t.Context())
	require.NoError(t, err)
	ended := time.Now()

	pages := newJobPages(nil, node.Role().(*gate.Gate), address)
	report, _ := pages.gate.Job(job.Job)
	since := time.Since(ended)
	require.GreaterOrEqual(t, pages.age(job.Job, report.Status), result.Elapsed+since)
}
