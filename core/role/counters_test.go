package role_test

import (
	"bytes"
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/role"
)

func TestCounterGroupShowsOnlyNonzeroCounters(t *testing.T) {
	var unused, raised atomic.Uint64
	raised.Add(3)
	var out bytes.Buffer
	slog.New(slog.NewTextHandler(&out, nil)).Info("gate stopped", "counters", role.CounterGroup(
		role.Counter{Name: "pushes_failed", Count: &unused},
		role.Counter{Name: "relays_unregistered", Count: &raised},
	))
	require.Contains(t, out.String(), "counters.relays_unregistered=3")
	require.NotContains(t, out.String(), "pushes_failed")
}
