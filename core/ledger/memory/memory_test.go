package memory

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
)

func newWorld(t *testing.T, seed uint64) *sim.World {
	w := sim.NewWorld(sim.Config{Chooser: choice.NewSeeded(seed), Stalls: sim.Quiet()})
	t.Cleanup(func() { w.Close() })
	return w
}

func TestADiskIsALedger(t *testing.T) {
	w := newWorld(t, 1)
	w.Workload(w.AddNode("n", func(core.Env) {}), "test", func(env core.Env) {
		disk := &Disk{Faults: Faults{Latency: time.Second}}
		err := envtest.CheckLedger(func() (ledger.Ledger, error) { return disk.Open(env), nil })
		if err != nil {
			t.Error(err)
		}
	})
	require.Nil(t, w.Run())
}

func TestACrashCompletesAWriteOrUndoesIt(t *testing.T) {
	seen := map[int]bool{}
	for seed := range uint64(20) {
		w, disk := newWorld(t, seed), &Disk{Faults: Faults{Latency: time.Hour}}
		node := w.AddNode("n", func(env core.Env) {
			l := disk.Open(env)
			if len(disk.Records()) > 0 || disk.Writes() > 0 {
				return
			}
			_ = l.Commit(context.Background(), 0, []ledger.Change{{Key: "a"}, {Key: "b"}})
		})
		w.After(time.Nanosecond, "crash", node.Restart)
		require.Nil(t, w.Run())
		require.Equal(t, 1, disk.Writes())
		seen[len(disk.Records())] = true
	}
	require.Equal(t, map[int]bool{0: true, 2: true}, seen)
}

func TestAFailedWriteMayHaveHadAnEffect(t *testing.T) {
	for _, c := range []struct {
		faults  Faults
		err     error
		records int
	}{
		// Faults are rates per 1,000 writes, so every write has the fault.
		{Faults{Failed: 1000}, ErrFailed, 0},
		{Faults{Unacknowledged: 1000}, ErrFailed, 1},
		{Faults{Full: 1000}, ledger.ErrFull, 0},
	} {
		w, disk := newWorld(t, 1), &Disk{Faults: c.faults}
		w.Workload(w.AddNode("n", func(core.Env) {}), "test", func(env core.Env) {
			err := disk.Open(env).Commit(context.Background(), 0, []ledger.Change{{Key: "a"}})
			if !errors.Is(err, c.err) {
				t.Errorf("%+v: %v", c.faults, err)
			}
		})
		require.Nil(t, w.Run())
		require.Len(t, disk.Records(), c.records)
	}
}
