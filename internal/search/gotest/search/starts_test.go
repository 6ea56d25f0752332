package search

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/process/runserver"
)

func TestOnlyCostlyPackageInitializationIsReported(t *testing.T) {
	require.Empty(t, describeStarts("a", runserver.Cost{}))
	require.Empty(t, describeStarts("a", runserver.Cost{Processes: 1000, CPU: 5 * time.Second}))
	require.Empty(t, describeStarts("a", runserver.Cost{Processes: 10, Served: 100, CPU: 3 * time.Second}))
	require.Equal(t, "a: its start (initialization and TestMain) takes 300ms, and was repeated in 10 of 10 runs: why\n",
		describeStarts("a", runserver.Cost{Processes: 10, CPU: 3 * time.Second, Obstacle: "why"}))
}
