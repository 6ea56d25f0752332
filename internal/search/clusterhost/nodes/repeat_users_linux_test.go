package nodes

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/abi/control"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// ordinaryUser is neither root nor nobody. initdb requires an account, and distributions have an account with this ID.
const ordinaryUser = 1

// repetition is the result of repeating one seed of a test, as one user and in one folder.
type repetition struct {
	Seed   uint64
	Hashes map[uint64]int // the number of runs with each trace hash
	CPU    time.Duration  // CPU is the CPU time of one run, with all its processes.
}

// runsPerPlace is how often each user repeats a seed in each folder.
const runsPerPlace = 50

// One seed with faults gives the same run from two folders and, if root runs this test, also for an ordinary user. The
// arguments are the folder of a package, a comma-separated list of its tests and, in the child process of each user,
// the test binary. The tests may start installed programs and functions, but no Go packages.
func TestOneSeedRepeatsForAnyUser(t *testing.T) {
	args := need.Arguments(t)
	source, tests := args[0], strings.Split(args[1], ",")
	if len(args) > 2 {
		repeatHere(t, source, args[2], tests)
		return
	}
	users := []int{os.Getuid()}
	if users[0] == 0 {
		users = append(users, ordinaryUser)
	}
	binary, all := buildTestRun(t, source, "").Test.Binary, map[string][]repetition{}
	for _, user := range users {
		for _, folder := range []string{"a", "another/and-longer-folder"} {
			for test, r := range repeatAs(t, user, source, folder, binary, args[1]) {
				all[test] = append(all[test], r)
			}
		}
	}
	for _, test := range tests {
		times, runs := map[uint64]int{}, 0
		for _, r := range all[test] {
			for hash, count := range r.Hashes {
				times[hash], runs = times[hash]+count, runs+count
			}
		}
		require.Greater(t, runs, 1, test)
		t.Logf("%s: %d runs of seed %d as the users %v have %d hashes; a run takes %v of CPU time",
			test, runs, all[test][0].Seed, users, len(times), all[test][0].CPU.Round(10*time.Millisecond))
		if len(times) != 1 {
			t.Errorf("%s: the runs differ; by user and folder: %v", test, all[test])
		}
	}
}

// repeatAs runs this test again as a user, with copies of all that it needs. The package is in a folder of that copy.
func repeatAs(t *testing.T, user int, source, folder, binary, tests string) (results map[string]repetition) {
	home, err := os.MkdirTemp("", "repeat") //nolint:usetesting // Other users cannot enter the folder of a test.
	require.NoError(t, err)
	defer os.RemoveAll(home)
	self, err := os.Executable()
	require.NoError(t, err)
	folder = filepath.Join(home, folder)
	require.NoError(t, os.CopyFS(folder, os.DirFS(source)))
	for name, source := range map[string]string{"host.test": self, "cluster.test": binary} {
		content, err := os.ReadFile(source)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(home, name), content, 0o755))
	}
	require.NoError(t, os.Chmod(home, 0o755))
	command := exec.Command(filepath.Join(home, "host.test"), "-test.run=^"+t.Name()+"$", "-test.timeout=0",
		folder, tests, filepath.Join(home, "cluster.test"))
	command.Dir = home
	if user != os.Getuid() {
		require.NoError(t, os.Chown(home, user, user))
		credential := &syscall.Credential{Uid: ordinaryUser, Gid: ordinaryUser}
		command.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
		command.Env = append(os.Environ(), "HOME="+home, "XDG_CACHE_HOME="+home, "TMPDIR="+os.TempDir())
	}
	printed, err := command.CombinedOutput()
	require.NoError(t, err, "as user %d: %s", user, printed)
	written, err := os.ReadFile(filepath.Join(home, "results.json"))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(written, &results))
	return results
}

// repeatHere repeats, for each test, the first seed that has a fault. Several runs are concurrent, so that the machine
// is busy.
func repeatHere(t *testing.T, source, binary string, tests []string) {
	results := map[string]repetition{}
	for _, test := range tests {
		// The strategy delays one in 1000 points, and gives one in 16 goroutines a scheduling priority.
		run := Run{Programs: &Programs{Folder: t.TempDir()}, Test: overlay.Run{
			Binary: binary, Folder: source, Test: "^" + test + "$", Timeout: 10 * time.Minute,
			Env: []string{control.TestVariable + "=1"}, Strategy: overlay.Strategy{Every: 1000, Ranked: 16},
		}}
		r := repetition{Seed: seedWithFault(t, &run), Hashes: map[uint64]int{}}
		took := measureCPU(t, func() {
			for _, result := range repeat(t, run, runsPerPlace, 2*runtime.NumCPU()) {
				require.True(t, result.Ran && !result.TimedOut, "%s: %s", test, result.Output)
				r.Hashes[result.Hash]++
			}
		})
		r.CPU = took.totalCPU() / runsPerPlace
		results[test] = r
	}
	text, err := json.Marshal(results)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("results.json", text, 0o600))
}

// seedWithFault gives a run the first seed with which a fault has an effect.
func seedWithFault(t *testing.T, run *Run) uint64 {
	const maxSeeds = 50
	isEffective := func(f overlay.Fault) bool { return f.Effects > 0 && f.Kind != slowCommit }
	for seed := uint64(1); seed <= maxSeeds; seed++ {
		run.Test.Seed, run.Test.DelaySeed, run.Chooser = seed, seed, choice.NewSeeded(seed)
		result, err := run.Start(t.Context())
		require.NoError(t, err, run.Test.Test)
		if slices.ContainsFunc(result.Faults, isEffective) {
			return seed
		}
	}
	t.Fatalf("%s has no fault in %d runs", run.Test.Test, maxSeeds)
	return 0
}
