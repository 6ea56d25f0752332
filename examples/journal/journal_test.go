package journal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/examples/journal"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/transport"
)

// writer writes to a journal, opens it again after failures and crashes, and checks what it finds.
type writer struct {
	run     *check.Run
	records []string // the records that the last process found, then the records that it appended
	safe    int      // how many of them must be found
	opened  int      // how often the journal was opened
}

// write appends records until something fails. Some are long, so that a crash can keep a part of them.
func (w *writer) write(env core.Env, disk core.Disk) error {
	log, found, err := journal.Open(disk)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	w.compare(found)
	for {
		for range 1 + env.Rand().IntN(3) {
			record := fmt.Sprintf("%d:%0*d", w.opened, 1+env.Rand().IntN(1500), len(w.records))
			w.records = append(w.records, record)
			if err := log.Append([]byte(record)); err != nil {
				return err
			}
		}
		if log.Sync() != nil {
			if err := log.Sync(); err != nil { // a second Sync after a failed Sync must not report success
				return err
			}
		}
		w.safe = len(w.records)
		if err := env.Sleep(env.Context(), 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// compare checks the records that a process finds against those that the process before it wrote.
func (w *writer) compare(found [][]byte) {
	require.GreaterOrEqual(w.run, len(found), w.safe, "synced records are lost")
	require.LessOrEqual(w.run, len(found), len(w.records), "records that nobody wrote")
	for i, record := range found {
		require.Equal(w.run, w.records[i], string(record), "record %d", i)
	}
	if len(found) < len(w.records) {
		w.run.Reached("records were lost that nobody had synced")
	}
	w.records, w.safe = w.records[:len(found)], len(found)
	w.opened++
}

func TestWhatWasSyncedIsFoundAgain(t *testing.T) {
	faults := []sim.FaultKind{sim.FaultCrash, sim.FaultSlowDisk, sim.FaultFullDisk, sim.FaultFailingDisk}
	options := simtest.Options{
		Seeds: 500, Faults: faults, Sometimes: []string{"records were lost that nobody had synced"},
	}
	simtest.CheckWith(t, options, func(r *check.Run) {
		world := r.World(sim.Config{})
		w := &writer{run: r}
		world.AddNode("db", func(env core.Env) {
			for env.Context().Err() == nil {
				if err := w.write(env, sim.DiskOf(env)); err != nil {
					env.Log().Info("opens the journal again", "error", err)
				}
				_ = env.Sleep(env.Context(), 10*time.Millisecond)
			}
		})
		targets := map[sim.FaultKind][]string{}
		for _, kind := range faults {
			targets[kind] = []string{"db"}
		}
		require.NoError(r, world.Inject(sim.Faults{
			Kinds: faults, Nodes: targets, Until: 5 * time.Second, Intensity: 8,
		}))
		world.Workload(world.AddNode("clock", nil), "wait", func(env core.Env) {
			_ = env.Sleep(env.Context(), 6*time.Second)
		})
		world.Run()
	})
}

func TestTheSameOnARealDisk(t *testing.T) {
	disk, err := transport.OpenDisk(t.TempDir())
	require.NoError(t, err)
	for _, want := range [][]string{nil, {"one"}, {"one", "one"}} {
		log, found, err := journal.Open(disk)
		require.NoError(t, err)
		require.Len(t, found, len(want))
		for i, record := range found {
			require.Equal(t, want[i], string(record))
		}
		require.NoError(t, log.Append([]byte("one")))
		require.NoError(t, log.Sync())
		require.NoError(t, log.Close())
	}
}
