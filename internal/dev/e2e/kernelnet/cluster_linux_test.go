package kernelnet

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// clusterModel returns a model that runs a schedule of socket operations on the simulated network of sim/cluster.
func clusterModel(t *testing.T) model {
	folder, err := filepath.Abs("testdata/machines")
	require.NoError(t, err)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), folder)
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	binary, output := filepath.Join(t.TempDir(), "machines.test"), filepath.Join(t.TempDir(), "logs")
	require.NoError(t, o.Build(t.Context(), folder, ".", binary))
	// The model of a sim.World is cheaper to run, so it predicts which seeds are worth a run of the cluster.
	guide := worldModel(t)
	run := func(s Schedule, seed uint64) (logs [2]Log) {
		encoded, err := json.Marshal(s)
		require.NoError(t, err)
		result, err := nodes.Run{Chooser: chooserOf(seed), Test: overlay.Run{
			Binary: binary, Folder: folder, Test: "^TestSchedule$", Seed: seed, Timeout: 10 * time.Minute,
			Env: []string{control.TestVariable + "=1", "SCHEDULE=" + string(encoded), "LOGS=" + output},
		}}.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "%s", result.Output)
		encoded, err = os.ReadFile(output)
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(encoded, &logs), "%s", encoded)
		return logs
	}
	return model{name: "sim/cluster", maxRuns: 200, seedPredictor: &guide, run: run}
}

// Everything that was recorded on the network of a real kernel must also occur in some run of sim/cluster.
func TestClusterCoversTheRecordedKernel(t *testing.T) {
	need.Compiler(t)
	m := clusterModel(t)
	for _, r := range readRecordings(t) {
		require.Empty(t, m.unexplained(r), "%+v", r.Schedule)
	}
}
