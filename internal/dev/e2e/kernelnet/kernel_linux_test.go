package kernelnet

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/base/peers"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

const (
	// maxJitter is far below the shortest retransmission timeout. A run with more jitter is not judged.
	maxJitter      = 30 * time.Millisecond
	confirmingRuns = 3  // a message that differs from a model in this many runs fails the test
	recorded       = 12 // the number of real runs that are written to the file of recordings
)

// trial is a schedule of packet losses that has neither passed nor failed yet.
type trial struct {
	Schedule
	differences map[message]int // by message: in how many real runs a model has not explained it
}

// trials returns the schedules to run. need.AtFull picks its second argument with WINDTUNNEL_EFFORT=full, and otherwise
// its first. The schedules have a shortened keep-alive, except for every second schedule at full effort.
func trials() (all []trial) {
	for i := range need.AtFull(6, 100) {
		keepAlive := 2 * time.Second
		if i%2 == 1 {
			keepAlive = need.AtFull(keepAlive, peers.KeepAlive)
		}
		all = append(all, trial{Generate(uint64(i), keepAlive), map[message]int{}})
	}
	return all
}

// runAllOnKernel runs schedules at the same time.
func runAllOnKernel(t *testing.T, all []trial) []realRun {
	runs, errs, sides := make([]realRun, len(all)), make([]error, len(all)), make([][2]*process, len(all))
	for i := range all {
		sides[i] = [2]*process{startProcess(t, Client), startProcess(t, Server)}
	}
	var running sync.WaitGroup
	for i := range all {
		start := time.Now().Add(time.Second + time.Duration(i)*50*time.Millisecond)
		running.Go(func() { runs[i], errs[i] = runOnKernel(sides[i], all[i].Schedule, start) })
	}
	running.Wait()
	for _, pair := range sides {
		running.Go(pair[Client].stop)
		running.Go(pair[Server].stop)
	}
	running.Wait()
	require.NoError(t, errors.Join(errs...))
	return runs
}

// A model, one of the simulated networks, covers a run on the real kernel if it can produce all that the run has
// observed.
//
// A real run that a busy machine has delayed is repeated. A run notices delays only at its timers and packets, so it
// may miss some. Therefore a difference from a model counts only if it recurs: a delay hits another message each time,
// while a mistake of the model hits the same message.
func TestModelsCoverTheKernel(t *testing.T) {
	need.RealTime(t)
	link, err := newHost(addresses[Client], func() error { return nil })
	link.Close()
	if err != nil {
		t.Skipf("it needs root, for network namespaces with TUN devices: %v", err)
	}
	models := []model{worldModel(t)}
	if need.AtFull(false, true) { // clusterModel needs a build. At lower effort, recorded runs check that model.
		models = append(models, clusterModel(t))
	}
	var covered []realRun
	open := trials()
	for round := 1; round <= need.AtFull(5, 12) && len(open) > 0; round++ {
		for i, r := range slices.Backward(runAllOnKernel(t, open)) {
			if r.jitter() <= maxJitter && open[i].isCovered(t, models, r) {
				covered, open = append(covered, r), slices.Delete(open, i, i+1)
			}
		}
		t.Logf("round %d: %d schedules are covered, and %d are open", round, len(covered), len(open))
	}
	if need.Write() { // the flag -write asks for new recordings
		var lines bytes.Buffer
		for _, r := range covered[:min(recorded, len(covered))] {
			require.NoError(t, json.NewEncoder(&lines).Encode(r))
		}
		require.NoError(t, os.WriteFile(recordings, lines.Bytes(), 0o644))
	}
	if len(open) > 0 {
		t.Skipf("cannot tell for %d schedules: their runs were over %v late, or did not agree", len(open), maxJitter)
	}
}

// isCovered reports whether every model explains the real run. It fails the test if a message has now differed in
// confirmingRuns runs.
func (tr trial) isCovered(t *testing.T, models []model, r realRun) bool {
	for _, m := range models {
		left := m.unexplained(r)
		for _, o := range left {
			tr.differences[o.message]++
			require.Less(t, tr.differences[o.message], confirmingRuns, "%s differs: %v\n%+v", m.name, o, r.Schedule)
		}
		if len(left) > 0 {
			t.Logf("%s differs in %d messages: %v\n%+v", m.name, len(left), left[0], r.Schedule)
			return false
		}
	}
	return true
}
