package simtest_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// locksNatively has two tasks, one of which waits for a lock that only the other can release. The lock is native: it is
// a sync.Mutex, which the simulator does not control.
func locksNatively(r *check.Run) {
	w := r.World(sim.Config{StepLimit: time.Millisecond})
	n := w.AddNode("n1", nil)
	var mu sync.Mutex
	for _, name := range []string{"a", "b"} {
		w.Workload(n, name, func(env core.Env) {
			mu.Lock()
			defer mu.Unlock()
			_ = env.Sleep(env.Context(), time.Second)
		})
	}
	w.Run()
}

// The TestFixture tests fail on purpose. They do nothing unless goTest enables them by name, in a child process.
func TestFixtureBlocked(t *testing.T) {
	if fixture("blocked") {
		simtest.Check(t, locksNatively)
	}
}

func TestFixtureBlockedAlways(t *testing.T) {
	if fixture("blocked") {
		simtest.Exhaust(t, locksNatively)
	}
}

func TestFixtureBlockedRapid(t *testing.T) {
	if fixture("blocked") {
		simtest.Rapid(t, func(_ *rapid.T, r *check.Run) { locksNatively(r) })
	}
}

func TestFixtureStuck(t *testing.T) {
	if !fixture("stuck") {
		return
	}
	simtest.Check(t, func(r *check.Run) {
		w := r.World(sim.Config{StepLimit: time.Millisecond})
		w.Workload(w.AddNode("n1", nil), "work", func(core.Env) {
			assert.Fail(r, "planted")
			<-make(chan int)
		})
		w.Run()
	})
}

func TestAssertionBeforeANativeBlockIsReportedOnce(t *testing.T) {
	need.Long(t)
	output, passed := goTest(t, module(t), "stuck", "-test.run=^TestFixtureStuck$", "-sim.seeds=1")
	assert.False(t, passed)
	assert.Contains(t, output, "planted")
	assert.Contains(t, output, "then the run was given up: sim: task n1/work has been in one step for ")
	assert.Contains(t, output, "replay: go test . -run '^TestFixtureStuck$' -sim.seed=1 -sim.seeds=1\n")
	assert.NotContains(t, output, "left goroutines behind")
}

func TestANativeLockFailsItsTestAndLaterTestsStillRun(t *testing.T) {
	need.Long(t)
	output, passed := goTest(t, module(t), "blocked,race,fixed", "-test.v",
		"-test.run=^TestFixture(Blocked|Race)", "-sim.seed=7")
	assert.False(t, passed)
	assert.Contains(t, output, "it waits in a sync.Mutex, which no other task can end, since tasks run one at a "+
		"time; use env.NewLocker\n")
	assert.Contains(t, output, "replay: go test . -run '^TestFixtureBlocked$' -sim.seed=7 -sim.seeds=1\n")
	assert.Contains(t, output, "replay: go test . -run '^TestFixtureBlockedAlways$'\n")
	assert.NotContains(t, output, "left goroutines behind")
	for _, name := range []string{"Blocked", "BlockedAlways", "BlockedRapid"} {
		assert.Contains(t, output, "--- FAIL: TestFixture"+name+" (")
	}
	assert.Contains(t, output, "--- PASS: TestFixtureRace (")
}
