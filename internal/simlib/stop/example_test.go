package stop_test

import (
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/simlib/stop"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// A failure file has the choices of a run. A file without choices replays the default run.
func ExamplePoint_Replay() {
	file := explore.File{Scenario: "pause"}
	text, _ := stop.Point{Text: "ann start"}.Replay(file, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("bank", func(core.Env) {}), "ann", func(env core.Env) {
			_ = env.Sleep(env.Context(), time.Second)
		})
		w.Run()
	})
	for line := range strings.Lines(text) {
		if strings.Contains(line, "ann ") {
			fmt.Println(strings.Join(strings.Fields(line), " "))
		}
	}
	// Output:
	// bank/ann is ready, continues at +0s
	// 0 +0.000000s bank/ann start
}
