//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/remote"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// TestFiguresOfAFlood measures how long the jobs of a client take, and how much memory the gate has, while another
// client submits as many jobs as it can. Each job needs the only worker for a second.
func TestFiguresOfAFlood(t *testing.T) {
	need.Full(t) // The test only measures, so only the full test suite runs it.
	need.RealTime(t)
	s, target := startSecureCluster(t), newCountingTarget(t)
	spec := protocol.JobSpec{
		Name: "second", ShareTarget: true, Deadline: time.Hour,
		Workflows: []protocol.WorkflowSpec{{
			Name: "wf", Engine: "http", Cores: 1, Plan: load.Plan{Rate: load.PerSecond(20), Duration: time.Second},
			Target: load.Target{Method: "GET", URL: target.URL, Timeout: time.Second},
		}},
	}
	ann, ben := s.client("ann"), s.client("ben")
	jobs := 10 * figureRounds
	alone, before := runInTurn(t, ben, "alone", spec, jobs), residentMemory(t, s.gate)

	ctx, stop := context.WithCancel(t.Context())
	var callers sync.WaitGroup
	var accepted atomic.Int64
	for n := range 64 {
		callers.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				if _, err := ann.Submit(ctx, fmt.Sprintf("flood-%d-%d", n, i), spec); err == nil {
					accepted.Add(1)
				}
			}
		})
	}
	for accepted.Load() < 750 { // 750 is 3/4 of the jobs that a gate accepts at a time
		time.Sleep(100 * time.Millisecond)
	}
	beside, during := runInTurn(t, ben, "beside", spec, jobs), residentMemory(t, s.gate)
	stop()
	callers.Wait()
	t.Logf("a job takes %v alone and %v beside %d others (medians of %d; longest %v and %v); gate: %d and %d MiB",
		alone[jobs/2], beside[jobs/2], accepted.Load(), jobs, alone[jobs-1], beside[jobs-1], before>>20, during>>20)
}

// client returns a client with a certificate of that name.
func (s *secureCluster) client(name string) *client.Client {
	c := &remote.Process{Console: &console.Console{Ctx: s.t.Context(), StopNow: s.t.Context()}}
	require.NoError(s.t, c.ConnectSecurely(s.gate.address, remote.JoinFlag{Join: "@" + s.token("client", name)},
		remote.CertificateFlags{}))
	silent := slog.New(slog.NewTextHandler(io.Discard, nil))
	made, stop, err := c.StartClient(core.Address(s.gate.address), silent, 0)
	require.NoError(s.t, err)
	s.t.Cleanup(stop)
	return made.Client
}

// runInTurn runs a job several times, and returns how long each took, in ascending order.
func runInTurn(t *testing.T, c *client.Client, key string, spec protocol.JobSpec, times int) (took []time.Duration) {
	for n := range times {
		began := time.Now()
		job, err := c.Submit(t.Context(), fmt.Sprint(key, n), spec)
		require.NoError(t, err)
		result, err := c.Follow(job).Wait(t.Context())
		require.NoError(t, err)
		require.Equal(t, protocol.JobCompleted, result.State, result.Message)
		took = append(took, time.Since(began).Round(10*time.Millisecond))
	}
	slices.Sort(took)
	return took
}

// residentMemory returns how many bytes of memory a process has.
func residentMemory(t *testing.T, n *node) int64 {
	out, err := exec.Command("ps", "-o", "rss=", "-p", strconv.Itoa(n.Process.Pid)).Output()
	require.NoError(t, err)
	kib, err := strconv.ParseInt(strings.TrimSpace(string(out)), 10, 64)
	require.NoError(t, err)
	return kib << 10
}
