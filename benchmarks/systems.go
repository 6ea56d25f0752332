package main

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/windtunnel/windtunnel/benchmarks/systems"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// measureSystems compares the CPU time of a run of each system in the simulator and in a bubble of testing/synctest.
// Both get one core: a bubble on several cores wastes time by waking them.
func measureSystems(s settings) (figures []figure, _ error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const runs = 100 // the least of a turn, as in a call of simtest.Check
	for _, system := range systems.All() {
		results, err := takeTurns(s,
			contestant{name: "World", run: afterCollection(campaigns(system)), least: runs},
			contestant{name: "bubble", run: afterCollection(bubbles(s.test, system)), least: runs})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", system.Name, err)
		}
		figures = append(figures,
			rate(fmt.Sprintf("%s: runs of %v a CPU second", system.Name, systems.Length), results[0]),
			faster(results[0], results[1], "testing/synctest, "+system.Name))
	}
	return figures, nil
}

// afterCollection is byCPUTime for a turn that begins without the garbage of the turn before it.
func afterCollection(run func(int) (time.Duration, error)) func(int) (time.Duration, error) {
	return func(n int) (time.Duration, error) {
		runtime.GC()
		return byCPUTime(run)(n)
	}
}

// campaigns returns a function that searches n new seeds of a system, as package simtest does.
func campaigns(system systems.System) func(n int) (time.Duration, error) {
	c := explore.Campaign{Scenarios: []explore.Scenario{check.Scenario(system.Name, func(r *check.Run) {
		var seed [32]byte // Raft draws its election timeouts from crypto/rand.
		binary.LittleEndian.PutUint64(seed[:], check.DrawSeed(r, "crypto/rand"))
		cryptorand.Reader = rand.NewChaCha8(seed)
		system.Simulate(r)
	})}}
	return func(n int) (time.Duration, error) {
		defer func(before io.Reader) { cryptorand.Reader = before }(cryptorand.Reader)
		c.Base, c.Seeds = c.Base+1, n
		reports, err := c.Explore(context.Background())
		if err == nil && reports[0].Passed != n {
			err = fmt.Errorf("only %d of %d runs from the seed %d have passed", reports[0].Passed, n, c.Base)
		}
		return 0, err
	}
}

func bubbles(t *testing.T, system systems.System) func(n int) (time.Duration, error) {
	return func(n int) (time.Duration, error) {
		for range n {
			system.InBubble(t)
		}
		return 0, nil
	}
}
