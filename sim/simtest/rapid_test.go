package simtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/simtest"
)

// TestFixtureDeposits loses a deposit if a delay makes it overlap with a deposit of at least 50.
func TestFixtureDeposits(t *testing.T) {
	if !fixture("deposits") {
		return
	}
	simtest.Rapid(t, func(rt *rapid.T, r *check.Run) {
		amounts := rapid.SliceOfN(rapid.IntRange(0, 127), 1, 60).Draw(rt, "amounts")
		w, balance, want := r.World(sim.Config{}), 0, 0
		bank := w.AddNode("bank", nil)
		for i, amount := range amounts {
			want += amount
			w.Workload(bank, fmt.Sprint("client", i), func(env core.Env) {
				_ = env.Sleep(env.Context(), time.Duration(i)*time.Millisecond)
				before := balance
				if amount >= 50 {
					_ = env.Sleep(env.Context(), 900*time.Microsecond)
				}
				if fixture("fixed") { // The fix keeps the sleep, so that it fits any shrunk schedule.
					before = balance
				}
				balance = before + amount
			})
		}
		w.Run()
		if balance != want {
			r.Unreachable("a deposit is lost", "%d of %d", balance, want)
		}
	})
}

func TestInputAndScheduleAreShrunkIntoOneFile(t *testing.T) {
	const run = "-test.run=^TestFixtureDeposits$"
	folder := module(t)
	output, passed := goTest(t, folder, "deposits", run, "-sim.seeds=5000", "-sim.out=testdata/failures")
	require.False(t, passed, output)
	path := theOnlyFile(t, filepath.Join(folder, "testdata", "failures"))
	file, err := explore.ReadFile(path)
	require.NoError(t, err)
	assert.Regexp(t, `^\[\]int\{(1, 50|50, 1|50, 50)\}$`, file.Config["input amounts"], output)
	assert.Contains(t, output, file.Config["input amounts"])
	assert.Contains(t, output, "bank/client0  is delayed by")

	output, _ = goTest(t, folder, "deposits", run, "-sim.replay="+path)
	assert.Contains(t, output, "replayed: identical")
	output, _ = goTest(t, folder, "deposits", run)
	assert.Contains(t, output, "a kept failure is back")
	accepted := "format: 1\naccepted:\n  " + filepath.Base(path) + ": known\n"
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "accepted.yaml"), []byte(accepted), 0o644))
	output, passed = goTest(t, folder, "deposits", run)
	assert.True(t, passed, output)
	output, passed = goTest(t, folder, "deposits,fixed", run, "-sim.replay="+path)
	assert.True(t, passed, output)
}

// The stored file fails this test if an upgrade of rapid, or an edit here, draws another input from its choices.
func TestStoredInputKeepsItsRun(t *testing.T) {
	path, err := filepath.Abs(filepath.Join("testdata", "stored", "input.json"))
	require.NoError(t, err)
	output, _ := goTest(t, module(t), "deposits", "-test.run=^TestFixtureDeposits$", "-sim.replay="+path)
	assert.Regexp(t, `replayed: (identical|same failure, other trace)\n`, output)
	assert.Contains(t, output, "input amounts: []int{50, 1}\n")
}

func TestWhatABodyReportsToRapidFailsTheTest(t *testing.T) {
	for option, want := range map[string]string{
		"lost":  `input tasks.{1,3}2\n`, // two tasks are the fewest that lose an update
		"fatal": `"an assertion on rapid.T" broken.*\n +of rapid\n`,
		"error": `"an assertion on rapid.T" broken.*\n +of rapid\n`,
		"panic": `failed: sim/simtest/fixture_test.go:.*\n +panic: of the body\n`,
		"skip":  `rapid has discarded the input of 100 of 100 runs`,
	} {
		output, passed := goTest(t, module(t), "rapid,"+option, "-test.run=^TestFixtureRapid$")
		assert.False(t, passed, option)
		assert.Regexp(t, want, output)
	}
}

func TestFailFileOfRapidIsStillReplayed(t *testing.T) {
	folder := module(t)
	stored := filepath.Join(folder, "testdata", "rapid", "TestFixtureRapid")
	require.NoError(t, os.CopyFS(stored, os.DirFS(filepath.Join("testdata", "fail-files"))))
	output, passed := goTest(t, folder, "rapid", "-test.run=^TestFixtureRapid$")
	assert.False(t, passed)
	assert.Regexp(t, `a kept failure is back: .*\.fail\n(?s:.*)input tasks.{1,3}2\n`, output)
}
