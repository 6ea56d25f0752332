package search

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// failingHarness is a run.Harness whose test process always fails.
type failingHarness struct{ run.GoTest }

func (failingHarness) Start(ctx context.Context, _ run.Test, _ overlay.Run, _ run.Options) (run.Result, error) {
	return run.Result{Result: overlay.Result{Ran: true, Hash: 1}}, ctx.Err()
}

func TestInterruptKeepsFailures(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	c := Campaign{Seeds: 10, For: time.Hour, Parallel: 1, NewFailure: func(string, explore.Found) { interrupt() }}
	reports := c.Explore(ctx, []Searched{{Test: run.Test{Name: "TestA", Harness: failingHarness{}}}})
	require.Len(t, reports[0].Found, 1)
	// Diverged would be set if a repetition of the failing run had differed.
	require.Nil(t, reports[0].Found[0].Diverged)
	require.NotNil(t, reports[0].Found[0].File.Choices)
}
