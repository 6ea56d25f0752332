package crashes

import (
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// transfer stores two balances one after the other, so a crash between the two leaves them unequal.
func transfer(r *check.Run, env core.Env) {
	disk := sim.DiskOf(env)
	var files []core.File
	for _, name := range []string{"from", "to"} {
		file, err := disk.Open(name)
		if err != nil {
			file, _ = disk.Create(name)
		}
		files = append(files, file)
	}
	_ = disk.Sync()
	from, _ := files[0].Size()
	to, _ := files[1].Size()
	if from != to {
		r.Errorf("%d units have left, and %d have arrived", from, to)
		return
	}
	for n := from; env.Sleep(env.Context(), 200*time.Millisecond) == nil; n++ {
		for _, file := range files {
			_, _ = file.WriteAt([]byte("x"), n)
			_ = file.Sync()
		}
	}
}

func TestTransfers(t *testing.T) {
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.AddNode("bank", func(env core.Env) { transfer(r, env) })
		w.Workload(w.AddNode("clock", nil), "wait", func(env core.Env) { _ = env.Sleep(env.Context(), 20*time.Second) })
		err := w.Inject(sim.Faults{
			Kinds: []sim.FaultKind{sim.FaultCrash}, Nodes: map[sim.FaultKind][]string{sim.FaultCrash: {"bank"}},
			NoSwarm: true, StartAfter: time.Second, Until: 10 * time.Second,
		})
		if err != nil {
			r.Errorf("%v", err)
		}
		w.Run()
	})
}
