package simtest_test

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	_ "unsafe" // for go:linkname

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/rpc/rpchttp"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/simlib/natives"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// This file tests programs that use real goroutines, timers or clocks, which a World does not control. In the table
// harmful, report is a part of the expected report, and hasBug is the program, which fails its test by returning true.
// needsProbe says that only a probe detects the program; see TestRapidAndFuzzTestsAreProbed.

func nap(env core.Env, d time.Duration) { _ = env.Sleep(env.Context(), d) }

// harmful has programs that return true in every real run, and false in a World that overlooks what they do. A comment
// with the name of the program marks the line that the report must name.
var harmful = map[string]struct {
	report     string
	needsProbe bool
	hasBug     func(core.Env) bool
}{
	"awaited": {"calls the Env on a goroutine that is no task", false, func(env core.Env) bool {
		var wg sync.WaitGroup
		wg.Go(func() { nap(env, time.Second) })
		wg.Wait()
		return false
	}},
	"deadline": {"use env.WithTimeout", false, func(env core.Env) bool {
		ctx, cancel := context.WithTimeout(env.Context(), time.Hour)
		defer cancel()
		return env.Sleep(ctx, 2*time.Hour) != nil // deadline
	}},
	"client": {"use rpchttp.NewClient", false, func(env core.Env) bool {
		node, _ := rpc.Start(env, ":0", rpc.Config{}, nil)
		client := http.Client{Transport: rpchttp.Transport{Node: node}, Timeout: time.Hour}
		_, _ = client.Get("http://nowhere/") // client
		return false
	}},
	"forgotten": {"calls the Env on a goroutine that is no task", true, func(env core.Env) bool {
		go func() { env.Now() }() // forgotten
		return false
	}},
	"stray": {"starts a goroutine", true, func(env core.Env) bool {
		var isDone atomic.Bool
		go isDone.Store(true) // stray
		nap(env, time.Second)
		return isDone.Load()
	}},
	"sleep": {"waits for a timer of the machine's clock", true, func(core.Env) bool {
		time.Sleep(time.Second) // sleep
		return false
	}},
	"select": {"waits for a timer of the machine's clock", true, func(env core.Env) bool {
		select { // select
		case <-time.After(time.Second):
			return true
		case <-env.Context().Done():
			return false
		}
	}},
	"timer": {"starts a timer", true, func(env core.Env) bool {
		var hasExpired atomic.Bool
		defer time.AfterFunc(time.Hour, func() { hasExpired.Store(true) }).Stop() // timer
		nap(env, 2*time.Hour)
		return hasExpired.Load()
	}},
	"finalizer": {"starts a goroutine", true, func(env core.Env) bool {
		var hasExpired atomic.Bool
		stop := make(chan bool, 1)
		runtime.SetFinalizer(new(string), func(*string) { stop <- true })
		go func() { // finalizer
			select {
			case <-time.After(time.Hour):
				hasExpired.Store(true)
			case <-stop:
			}
		}()
		nap(env, 2*time.Hour)
		return hasExpired.Load()
	}},
	"token": {"reads the machine's clock", true, func(env core.Env) bool {
		nap(env, 2*time.Hour)
		return time.Now().After(tokenExpires) // token
	}},
	"clock": {"reads the machine's clock", true, readsClock},
	"linked": {"reads the machine's clock", true, func(env core.Env) bool {
		began := nanotime() // linked
		nap(env, 2*time.Hour)
		return nanotime()-began > int64(time.Hour)
	}},
}

// tokenExpires is set before any check, so no run of a probe renews it.
var tokenExpires = time.Now().Add(time.Hour)

//go:linkname nanotime runtime.nanotime
func nanotime() int64

func readsClock(env core.Env) bool {
	began := time.Now() // clock
	env.NewSignal().Notify()
	nap(env, 2*time.Hour)
	return time.Since(began) > time.Hour
}

func inWorld(config sim.Config, hasBug func(core.Env) bool) func(*check.Run) {
	return func(r *check.Run) {
		w := r.World(config)
		w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) { require.False(r, hasBug(env)) })
		w.Run()
	}
}

// The TestFixture tests do nothing unless goTest enables them by name, in a child process.
func TestFixtureNative(t *testing.T) {
	for name, program := range harmful {
		if fixture("native " + name) {
			simtest.Check(t, inWorld(sim.Config{}, program.hasBug))
		}
	}
}

func TestFixtureNativeUnderRapid(t *testing.T) {
	if fixture("native timer") {
		simtest.Rapid(t, func(rt *rapid.T, r *check.Run) {
			if rapid.IntRange(0, 3).Draw(rt, "size") > 0 {
				inWorld(sim.Config{}, harmful["timer"].hasBug)(r)
			}
		})
	}
}

func FuzzFixtureNative(f *testing.F) {
	if !fixture("native timer") {
		f.Skip("a fixture")
	}
	simtest.FuzzCheck(f, inWorld(sim.Config{}, harmful["timer"].hasBug))
}

// A probe runs some seeds on a fake clock in a child process, to detect real timers and stray goroutines.
func TestRapidAndFuzzTestsAreProbed(t *testing.T) {
	for _, args := range [][]string{
		{"-test.run=^TestFixtureNativeUnderRapid$"},
		{"-test.run=^FuzzFixtureNative$"},
		{"-test.run=^$", "-test.fuzz=^FuzzFixtureNative$", "-test.fuzztime=1x", "-test.fuzzcachedir=" + t.TempDir()},
	} {
		output, passed := goTest(t, ".", "native timer", append(args, "-test.v")...)
		assert.Equal(t, !canProbe(), passed, output)
		if canProbe() {
			assert.Regexp(t, `natives_test.go:\d+ starts a timer`, output)
		} else {
			assert.Contains(t, output, "not checked: real timers")
		}
	}
}

func canProbe() bool {
	return runtime.GOOS == "linux" && slices.Contains([]string{"amd64", "arm64"}, runtime.GOARCH)
}

func TestWhatAWorldDoesNotControlFailsAtItsLine(t *testing.T) {
	need.Long(t)
	source, err := os.ReadFile("natives_test.go")
	require.NoError(t, err)
	lines := strings.Split(string(source), "\n")
	for name, program := range harmful {
		if program.needsProbe && !canProbe() {
			continue
		}
		output, passed := goTest(t, ".", "native "+name, "-test.run=^TestFixtureNative$")
		assert.False(t, passed, name)
		line := slices.IndexFunc(lines, func(l string) bool {
			return strings.HasSuffix(strings.TrimSpace(l), " // "+name) ||
				name == "awaited" && strings.HasPrefix(l, "func nap(")
		})
		for _, want := range []string{fmt.Sprintf("natives_test.go:%d ", line+1), program.report, "sim/cluster"} {
			assert.Contains(t, output, want, name)
		}
	}
}

var pooledTimers = sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}

func TestFixtureHarmless(t *testing.T) {
	if !fixture("harmless") {
		return
	}
	logger := func(env core.Env) bool {
		lines, flush := make(chan time.Time), time.NewTicker(time.Second)
		defer flush.Stop()
		defer close(lines)
		go func() {
			for isOpen := true; isOpen; {
				select {
				case _, isOpen = <-lines:
				case <-flush.C:
				}
			}
		}()
		lines <- time.Now()
		nap(env, time.Minute)
		return false
	}
	pool := func(env core.Env) bool {
		timer := pooledTimers.Get().(*time.Timer)
		defer pooledTimers.Put(timer)
		timer.Reset(time.Second)
		nap(env, time.Minute)
		timer.Stop()
		return false
	}
	iterator := func(env core.Env) bool {
		next, stop := iter.Pull(func(yield func(core.Instant) bool) { yield(env.Now()) })
		defer stop()
		_, ok := next()
		return !ok
	}
	var busy atomic.Int64
	metric := func(env core.Env) bool {
		began := nanotime()
		nap(env, time.Minute)
		busy.Add(nanotime() - began)
		return false
	}
	for _, program := range []func(core.Env) bool{logger, pool, iterator, metric} {
		simtest.Check(t, inWorld(sim.Config{}, program))
	}
	for _, name := range []string{"deadline", "timer"} {
		simtest.Check(t, inWorld(sim.Config{AllowNative: true}, harmful[name].hasBug))
	}
}

func TestHarmlessOrAllowedUseOfRealTimersAndGoroutinesPasses(t *testing.T) {
	output, passed := goTest(t, ".", "harmless", "-test.run=^TestFixtureHarmless$", "-test.v")
	assert.True(t, passed, output)
	assert.NotContains(t, output, "hint:")
	assert.Equal(t, !canProbe(), strings.Contains(output, "not checked: real timers"), output)
}

func TestFixtureEarlierGoroutine(t *testing.T) {
	if !fixture("earlier goroutine") {
		return
	}
	requests := make(chan *sync.WaitGroup, 1)
	defer close(requests)
	go func() {
		for request := range requests {
			if natives.Probed == nil { // The probe gets no answer, so it always sees the wait.
				request.Done()
			}
		}
	}()
	simtest.CheckWith(t, simtest.Options{Seeds: 1}, inWorld(sim.Config{}, func(core.Env) bool {
		var request sync.WaitGroup
		request.Add(1)
		requests <- &request
		request.Wait()
		return false
	}))
}

func TestAProbeThatWaitsForAnEarlierGoroutineSaysSo(t *testing.T) {
	output, passed := goTest(t, ".", "earlier goroutine", "-test.run=^TestFixtureEarlierGoroutine$", "-test.v")
	assert.True(t, passed, output)
	assert.Contains(t, output, "not checked: real timers")
	if canProbe() {
		assert.Regexp(t, `natives_test.go:\d+ waits for a goroutine that has started before the check`, output)
	}
}

func TestFixtureSetUp(t *testing.T) {
	if fixture("set-up") {
		log, err := os.OpenFile("log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		require.NoError(t, err)
		defer log.Close()
		fmt.Fprintln(log, "set up")
		simtest.Check(t, inWorld(sim.Config{}, func(core.Env) bool { return false }))
	}
}

func TestAProbeRepeatsNoSideEffect(t *testing.T) {
	folder := module(t)
	output, passed := goTest(t, folder, "set-up", "-test.run=^TestFixtureSetUp$", "-test.v")
	assert.True(t, passed, output)
	assert.Contains(t, output, "not checked: real timers")
	if canProbe() {
		assert.Regexp(t, `natives_test.go:\d+ changes a file`, output)
	}
	log, err := os.ReadFile(filepath.Join(folder, "log"))
	require.NoError(t, err)
	assert.Equal(t, "set up\n", string(log))
}

func TestFixtureDefaultFaults(t *testing.T) {
	if fixture("default faults") {
		simtest.Check(t, func(r *check.Run) {
			w := r.World(sim.Config{})
			w.AddNode("n2", nil)
			w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) { nap(env, time.Minute) })
			require.NoError(r, w.Inject(sim.Faults{}))
			w.Run()
		})
	}
}

func TestFaultsOfUDPAreNotListedForASystemWithoutIt(t *testing.T) {
	output, passed := goTest(t, module(t), "default faults", "-test.run=^TestFixtureDefaultFaults$", "-test.v")
	assert.True(t, passed, output)
	assert.Contains(t, output, "partition 0 of")
	assert.NotRegexp(t, "loss|duplicates|reordering", output)
}

func TestFixtureLate(t *testing.T) {
	if !fixture("late") {
		return
	}
	body := func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("n1", nil), "work", func(env core.Env) { r.Reached("working") })
		w.After(time.Hour, "audit", func() {})
		require.NoError(r, w.Inject(sim.Faults{StartAfter: time.Hour}))
		w.Run()
	}
	t.Run("check", func(t *testing.T) { simtest.Check(t, body) })
	t.Run("exhaust", func(t *testing.T) { simtest.Exhaust(t, body) })
}

func TestACheckOrFaultThatNoRunReachesFailsTheTest(t *testing.T) {
	output, _ := goTest(t, module(t), "late", "-test.run=^TestFixtureLate$", "-test.v")
	assert.Equal(t, 2, strings.Count(output, "--- FAIL: TestFixtureLate/"), output)
	assert.Equal(t, 2, strings.Count(output, `no run has reached the callback "audit"`), output)
	assert.Equal(t, 1, strings.Count(output, "no run has reached the faults of World.Inject"), output)
	assert.Regexp(t, `reached +working \d+`, output)
}
