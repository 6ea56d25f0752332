package overlay_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// runs is how often one seed is repeated.
const runs = 20

// delays delays one in 100 scheduling points, and a goroutine's n-th point with probability 1/(10n). One in 16
// goroutines gets a scheduling priority.
var delays = overlay.Strategy{Every: 100, Early: 10, Ranked: 16}

// buildPrograms returns a run of a test in testdata/programs. tags selects files.
func buildPrograms(t *testing.T, tags ...string) overlay.Run {
	t.Helper()
	return buildPackage(t, ".", tags...)
}

// buildPackage is like buildPrograms for a package below testdata/programs.
func buildPackage(t *testing.T, name string, tags ...string) overlay.Run {
	t.Helper()
	need.Compiler(t)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	folder, err := filepath.Abs("testdata/programs")
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), folder)
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	o, err = o.ForModule(folder, t.TempDir())
	require.NoError(t, err)
	binary := filepath.Join(t.TempDir(), "programs.test")
	require.NoError(t, o.Build(t.Context(), folder, name, binary, "-tags="+strings.Join(append(tags, "overlay"), ",")))
	return overlay.Run{Binary: binary, Folder: folder, Seed: 1, Timeout: time.Minute}
}

func TestOneSeedGivesOneRun(t *testing.T) {
	run := buildPrograms(t)
	run.Test, run.DelaySeed, run.Strategy = "^TestOrder$", 1, delays
	first, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, first.Passed, "%s", first.Output)
	for i := range need.AtFull(runs, 1000) { // 1000 in the full test suite
		again, err := run.Start(t.Context())
		require.NoError(t, err)
		require.Equal(t, first.Hash, again.Hash, "run %d", i)
	}
	run.DelaySeed++
	other, err := run.Start(t.Context())
	require.NoError(t, err)
	require.NotEqual(t, first.Hash, other.Hash)
}

func TestGarbageCollectionTimingDoesNotChangeARun(t *testing.T) {
	run := buildPrograms(t)
	for _, test := range []string{"TestFinalizersAndCleanups", "TestAddressesAfterCollections"} {
		run.Test = "^" + test + "$"
		seen := map[string]int{}
		for range runs {
			result, err := run.Start(t.Context())
			require.NoError(t, err)
			require.True(t, result.Ran && result.Passed, "%s", result.Output)
			seen[fmt.Sprintf("%x %s", result.Hash, result.Output)]++
		}
		require.Len(t, seen, 1, test)
	}
}

// Goroutines are numbered from the beginning of the test. Goroutines that imported packages start before it change no
// number, so a stored failure is still replayed. The build tag earlier adds such initialisation.
func TestDelaysApplyAfterOtherInitialisation(t *testing.T) {
	run, changed := buildPrograms(t), buildPrograms(t, "earlier")
	run.Test, run.Strategy = "^TestLosesUpdate$", overlay.Strategy{Every: 8, Ranked: 8}
	changed.Test = run.Test
	failed := 0
	for run.DelaySeed = 1; failed < 10; run.DelaySeed++ {
		require.Less(t, run.DelaySeed, uint64(1000))
		found, err := run.Start(t.Context())
		require.NoError(t, err)
		if found.Passed {
			continue
		}
		failed++
		changed.Delays = nil
		for _, taken := range found.Delays { // the delays that have taken place
			changed.Delays = append(changed.Delays, taken.Delay)
		}
		replayed, err := changed.Start(t.Context())
		require.NoError(t, err)
		require.False(t, replayed.Passed, "seed %d", run.DelaySeed)
		require.Len(t, replayed.Delays, len(found.Delays))
		for i, taken := range replayed.Delays {
			require.Equal(t, found.Delays[i].Delay, taken.Delay)
		}
	}
}

// Reports name source lines, and sleeps are inserted into source files. Both need full paths, even if GOFLAGS has
// -trimpath.
func TestStacksHaveFullFilePaths(t *testing.T) {
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -trimpath")
	run := buildPrograms(t)
	run.Test, run.Describe = "^TestLosesUpdate$", true
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(result.Events, func(event overlay.Taken) bool {
		return slices.ContainsFunc(event.Stack, func(frame overlay.Frame) bool {
			return frame.File == filepath.Join(run.Folder, "update_test.go")
		})
	}))
}

// A debugger starts the test again with the same file descriptors and environment.
func TestRunsCanBeStartedAgain(t *testing.T) {
	run := buildPrograms(t)
	run.Test, run.DelaySeed, run.Strategy = "^TestOrder$", 1, delays
	first, err := run.Start(t.Context())
	require.NoError(t, err)
	run.Prepare = func(test *exec.Cmd) {
		test.Args = append([]string{"sh", "-c", `"$0" "$@"; exec "$0" "$@"`, test.Path}, test.Args[1:]...)
		test.Path = "/bin/sh"
	}
	second, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, second.Passed, "%s", second.Output)
	require.Equal(t, first.Hash, second.Hash)
	require.Equal(t, first.Steps, second.Steps)
}

// program is a test of testdata/programs, and what a run of it shows.
type program struct {
	// output and note are patterns for what a failing test prints, and for the run's only note. Without output, the
	// test must pass.
	test, output, note string
	left               int  // the number of goroutines that the test leaves behind
	outside            bool // connections to other processes are allowed
	timed              bool // runs may differ, because they depend on how long another process takes
}

// documented has the programs that check what benchmarks/fidelity.md says about unmodified programs and their limits.
var documented = []program{
	{test: "TestSystemCallsOnConnection"},
	{test: "TestSocketHasPortsOfItsOwn"},
	{test: "TestUnixSockets"},
	{test: "TestUnixSocketOfAnotherProcess", note: `^refused unix /.*/other\.sock$`},
	{test: "TestServerOfAnotherProcess", note: `^refused tcp 127\.0\.0\.1:\d+$`},
	{test: "TestServerOfAnotherProcess", outside: true},
	{test: "TestNobodyListens"},
	{test: "TestSocketOfAnotherRunIsNoServer"},
	{test: "TestResets"},
	{test: "TestSocketsAsOnLinux"},
	{test: "TestOrderlyEnds"},
	{test: "TestListenerClosesWithConnection"},
	{test: "TestUnixConnectionResets"},
	{test: "TestIdleConnections"},
	{test: "TestLocalhost"},
	{test: "TestPipe"},
	{test: "TestPipeDeadline"},
	{test: "TestWatchesFolder"},
	{test: "TestCommands"},
	{test: "TestCommandWithLongOutput", timed: true},
	{test: "TestCommandWithTimeout", timed: true},
	{test: "TestFileTimes"},
	{test: "TestCountsGoroutines"},
	{test: "TestCountsGoroutinesAfterACollection"},
	{test: "TestSettingsOfTheRuntime"},
	{test: "TestNamesOfOtherMachines"},
	{test: "TestGoroutinesOfInitialisation"},
	{test: "TestWaitsWithAtomicFunctions"},
	{test: "TestSignalToItself"},
	{test: "TestShortTimers"},
	{test: "TestAllocatesALot"},
	{test: "TestUsesTooMuch", output: `windtunnel: the test uses \d+ MiB; the limit is 1500 MiB`},
	{test: "TestSpins", output: `windtunnel: goroutine \d+ has run for 1 s without a synchronisation operation`},
	{test: "TestNeverEnds", output: `the test has not ended after 1000000 steps\n(?s:.*)programs\.TestNeverEnds`},
	{test: "TestPollsForEver", output: `after 1000000 steps\n(?s:.*)programs\.TestPollsForEver`},
	{test: "TestFailsAfterItsEnd", output: `panic: too late`},
	{test: "TestLeaks", left: 1},
	{test: "TestAddressesOfInterfaces"},
}

func TestPrograms(t *testing.T) {
	need.Nightly(t)
	run := buildPrograms(t)
	run.MaxSteps, run.MaxSpin = 1e6, time.Second
	for _, program := range documented {
		t.Run(program.test, func(t *testing.T) {
			run, test := run, program.test
			run.Test, run.Outside = "^"+test+"$", program.outside
			if program.outside {
				run.Env = []string{"ALLOWED=1"}
			}
			first, err := run.Start(t.Context())
			require.NoError(t, err)
			require.True(t, first.Ran)
			require.Equal(t, test == "TestAddressesOfInterfaces", first.UsesEthernet)
			require.Equal(t, program.output == "", first.Passed, "%s", first.Output)
			if program.output != "" {
				require.Regexp(t, program.output, string(first.Output))
			}
			if program.note == "" {
				require.Empty(t, first.Notes)
			} else {
				require.Len(t, first.Notes, 1)
				require.Regexp(t, program.note, first.Notes[0])
			}
			if program.left > 0 {
				require.Equal(t, program.left, first.Left)
				require.Regexp(t, `(?s)^windtunnel: goroutines that the test has left behind:\n\ngoroutine \d+ \[.*`+
					test+`\.func1`, string(first.Output))
			}
			if program.timed {
				return
			}
			again, err := run.Start(t.Context())
			require.NoError(t, err)
			require.Equal(t, first.Hash, again.Hash)
		})
	}
}

// While the test waits for a server in another process, virtual time passes no faster than real time.
func TestVirtualTimeWaitsForAServerInAnotherProcess(t *testing.T) {
	run := buildPrograms(t)
	server, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer server.Close()
	go func() {
		for {
			client, err := server.Accept()
			if err != nil {
				return
			}
			io.Copy(client, client)
			client.Close()
		}
	}()
	run.Test, run.Outside, run.Env = "^TestAsksServer$", true, []string{"SERVER=" + server.Addr().String()}
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, result.Passed, "%s", result.Output)
}

// A slow disk or a busy machine must not change the order of goroutines.
func TestOtherGoroutinesRunOnlyDuringSystemCallsThatWait(t *testing.T) {
	run := buildPrograms(t)
	for test, waits := range map[string]bool{"TestSlowSystemCall": false, "TestSystemCallWaitsForGoroutine": true} {
		run.Test = "^" + test + "$"
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Ran && result.Passed, "%s", result.Output)
		require.Equal(t, waits, result.Blocked > 0, test)
	}
}

// A delayed goroutine waits until no other goroutine can run, but a goroutine that polls can always run.
func TestPollingDoesNotStarveADelayedGoroutine(t *testing.T) {
	run := buildPrograms(t)
	run.Test, run.MaxSteps = "^TestPolls$", 1e6
	for seed := range uint64(10) {
		run.DelaySeed, run.Strategy = seed+1, overlay.Strategy{Early: 2}
		result, err := run.Start(t.Context())
		require.NoError(t, err)
		require.True(t, result.Passed, "%s", result.Output)
		require.NotEmpty(t, result.Delays)
	}
}

// The programs are always built for arm64, but they are run only if the emulator is installed.
func TestProgramsForArm64(t *testing.T) {
	need.Full(t)
	t.Setenv("GOARCH", "arm64")
	run := buildPrograms(t)
	emulator, err := exec.LookPath("qemu-aarch64-static")
	if err != nil {
		return
	}
	run.Prepare = func(test *exec.Cmd) {
		test.Args = append([]string{emulator, test.Path}, test.Args[1:]...)
		test.Path = emulator
	}
	run.Test, run.DelaySeed, run.Strategy = "^TestOrder$", 1, delays
	first, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, first.Passed, "%s", first.Output)
	require.NotEmpty(t, first.Delays)
	again, err := run.Start(t.Context())
	require.NoError(t, err)
	require.Equal(t, first.Hash, again.Hash)
}

// Without a Run, a binary that was built with an overlay behaves as usual. So this test shows that real connections do
// what the test programs expect of connections in memory.
func TestProgramsRunAsUsualWithoutASchedule(t *testing.T) {
	run := buildPrograms(t)
	command := exec.CommandContext(t.Context(), run.Binary, "-test.v", "-test.run",
		"^(TestOrder|TestSystemCallsOnConnection|TestWaitsWithAtomicFunctions|TestResets|TestOrderlyEnds|"+
			"TestListenerClosesWithConnection|TestUnixConnectionResets|TestIdleConnections|TestServerOfAnotherProcess|"+
			"TestSocketsAsOnLinux|TestSocketCallsAreAtomic|TestNobodyListens|TestCountsGoroutines)$")
	command.Dir, command.Env = run.Folder, append(os.Environ(), "ALLOWED=1")
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// This test measures the figures of performance.md: CPU time from start to end. Each program runs alternately as usual
// and under a schedule.
func TestCost(t *testing.T) {
	need.Full(t)
	run := buildPrograms(t)
	plain := filepath.Join(t.TempDir(), "plain.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-o", plain, ".")
	build.Dir = run.Folder
	out, err := build.CombinedOutput()
	require.NoError(t, err, "%s", out)
	for _, test := range []string{"TestEmpty", "TestComputes", "TestAllocates"} {
		run.Test = "^" + test + "$"
		var usual, seeded []time.Duration
		for range runs {
			started := usedByChildren(t)
			command := exec.CommandContext(t.Context(), plain, "-test.run", run.Test)
			command.Dir = run.Folder
			require.NoError(t, command.Run())
			between := usedByChildren(t)
			result, err := run.Start(t.Context())
			require.NoError(t, err)
			require.True(t, result.Passed, "%s", result.Output)
			usual = append(usual, between-started)
			seeded = append(seeded, usedByChildren(t)-between)
		}
		slices.Sort(usual)
		slices.Sort(seeded)
		t.Logf("%s, fastest and median of %d runs: as usual %v, %v; under a schedule %v, %v", test, runs,
			usual[0], usual[runs/2], seeded[0], seeded[runs/2])
	}
}

// usedByChildren returns the CPU time of all child processes that have ended.
func usedByChildren(t *testing.T) time.Duration {
	t.Helper()
	var used syscall.Rusage
	require.NoError(t, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
