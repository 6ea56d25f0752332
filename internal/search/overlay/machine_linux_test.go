package overlay_test

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
)

// pass runs a test that must pass.
func pass(t *testing.T, run overlay.Run, test string) overlay.Result {
	t.Helper()
	run.Test = "^" + test + "$"
	result, err := run.Start(t.Context())
	require.NoError(t, err)
	require.True(t, result.Ran && result.Passed, "%s", result.Output)
	return result
}

// Each element of splits is for a write that is longer than a TCP segment, and 0 leaves that write whole. want has the
// sizes of the reads.
func TestLongTCPWritesAreSplitBetweenSegments(t *testing.T) {
	run := buildPackage(t, "./machine")
	run.Describe = true // record details for a report, such as stacks
	for want, splits := range map[string][8]uint8{
		"[5 1448 1449 10000]": {},
		"[5 1448 1448 10000]": {3},
		"[5 1448 1449 1448]":  {0, 1},
		"[5 1448 1448 4344]":  {2, 2},
		"[5 1448 1449 8688]":  {0, 3},
	} {
		run.Splits = splits
		result := pass(t, run, "TestReadsOverTCP")
		require.Contains(t, string(result.Output), want)
		require.Equal(t, 2, result.LongWrites)
		require.Contains(t, string(pass(t, run, "TestReadsOverUnixSocket").Output), "[5 1448 1449 10000]")
	}
	run.Splits = [8]uint8{0, 1}
	reads := pass(t, run, "TestReadsOverTCP").ShortReads
	require.Len(t, reads, 1)
	require.Equal(t, [2]int{1448, 10000}, [2]int{reads[0].Got, reads[0].Whole})
	require.Equal(t, "segments_test.go", filepath.Base(reads[0].Stack[0].File))
}

func TestClockShiftMovesAllWallClocks(t *testing.T) {
	run := buildPackage(t, "./machine")
	for want, shift := range map[string]time.Duration{
		"10:17:36": 0, "23:17:36": 13 * time.Hour, "00:17:36": -10 * time.Hour,
	} {
		run.ClockShift = shift
		result := pass(t, run, "TestWallClocks")
		require.Contains(t, string(result.Output), "observed: 2026-03-11 "+want+" true true true\n")
		require.True(t, result.ReadsClock)
	}
	require.False(t, pass(t, run, "TestReadsNoClock").ReadsClock)
}

func TestReadingProcDuringInitializationDoesNotAffectTheRun(t *testing.T) {
	run := buildPackage(t, "./machine")
	run.Env = []string{"PROCESSES=001"}
	few := pass(t, run, "TestAfterListing")
	run.Env = []string{"PROCESSES=900"}
	many := pass(t, run, "TestAfterListing")
	require.Equal(t, string(few.Output), string(many.Output))
	require.Equal(t, few.Hash, many.Hash)

	run.Env = append(run.Env, "SPIN=1")
	pass(t, run, "TestAfterListing") // A loop that waits for the clock ends.
}

func TestTimeHasAMonotonicReading(t *testing.T) {
	run := buildPackage(t, "./machine")
	require.Contains(t, string(pass(t, run, "TestMonotonicReading").Output), "observed: false 1h0m0s\n")
	run.Monotonic = true
	require.Contains(t, string(pass(t, run, "TestMonotonicReading").Output), "observed: true 1h0m0s\n")
}

func TestOverdueTimersFire(t *testing.T) {
	run := buildPackage(t, "./machine")
	run.Strategy = overlay.Strategy{Every: 3} // delay one in three scheduling points
	for run.DelaySeed = 1; run.DelaySeed <= 40; run.DelaySeed++ {
		pass(t, run, "TestResetsTimerToNow")
	}
}

func TestRunsSeeTheirFolderAndReportUseOfTestdata(t *testing.T) {
	run := buildPackage(t, "./machine")
	require.Contains(t, string(pass(t, run, "TestFolder").Output), "observed: "+run.Folder+"\n")
	for folder, want := range map[string]bool{
		"testdata": true, "/m/testdata/": true, "testdata/cases": false, "my-testdata": false,
	} {
		run.Env = []string{"FOLDER=" + folder}
		require.Equal(t, want, pass(t, run, "TestLists").Records.Uses.Has(shm.UsesTestdata), folder)
	}
}

func TestRunsReportUseOfRandomNumbersDuringInitialization(t *testing.T) {
	run := buildPackage(t, "./draws")
	for source, want := range map[string]bool{
		"nothing": false, "constant": false, "time": true, "v1": true, "v2": true, "crypto": true, "hash": true,
	} {
		run.Env = []string{"DRAWS=" + source}
		require.Equal(t, want, pass(t, run, "TestDraws").Records.Uses.Has(shm.UsesStartRandom), source)
	}
}
