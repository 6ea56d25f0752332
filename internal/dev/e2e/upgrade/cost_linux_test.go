package upgrade

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/demo"
)

var release = flag.String("release", previous, "the released commit with which TestCostOfARun compares")

// costSeeds is the number of runs of each scenario. The start of a process is then a small part of its CPU time.
const costSeeds = 128

// TestCostOfARun prints the CPU time of a run of each scenario of demo.Faults, and its ratio to the CPU time of a
// release. Both versions run a scenario at the same time and on the same core, so that the load of the machine affects
// both alike. The version current is this source, and previous is the latest release.
func TestCostOfARun(t *testing.T) {
	need.Full(t)
	need.Git(t, root, "rev-parse", "--verify", *release+"^{commit}") // sourceOf would only skip the test
	ours, theirs := buildScenarios(t, current), buildScenarios(t, *release)
	pinToOneCore(t)
	report := func(what string, our, their time.Duration) {
		t.Logf("%-16s %.2f times the CPU time of %s: %v a run, against %v", what, our.Seconds()/their.Seconds(),
			*release, our.Round(10*time.Microsecond), their.Round(10*time.Microsecond))
	}
	var ourSum, theirSum time.Duration
	faults := demo.Faults()
	for _, fault := range faults {
		awaitOurs, awaitTheirs := ours.start(t, fault.Scenario), theirs.start(t, fault.Scenario)
		our, their := awaitOurs(), awaitTheirs()
		report(fault.Scenario, our, their)
		ourSum, theirSum = ourSum+our, theirSum+their
	}
	report("all", ourSum/time.Duration(len(faults)), theirSum/time.Duration(len(faults)))
}

// pinToOneCore limits the calling test, and the processes that it starts, to one core. Its thread ends with the test.
func pinToOneCore(t *testing.T) {
	runtime.LockOSThread()
	var cores unix.CPUSet
	require.NoError(t, unix.SchedGetaffinity(0, &cores))
	for i := 0; cores.Count() > 1; i++ {
		cores.Clear(i)
	}
	require.NoError(t, unix.SchedSetaffinity(0, &cores))
}

// scenarioTests is the test binary of package scenarios in one version.
type scenarioTests struct{ version, folder, binary string }

func buildScenarios(t *testing.T, version string) scenarioTests {
	s := scenarioTests{version, filepath.Join(sourceOf(t, version), "scenarios"), filepath.Join(t.TempDir(), "tests")}
	mustRun(t, s.folder, "go", "test", "-c", "-vet=off", "-buildvcs=false", "-o", s.binary)
	return s
}

// start starts the runs of a scenario. await returns the CPU time of a run.
func (s scenarioTests) start(t *testing.T, scenario string) (await func() time.Duration) {
	path, printed := filepath.Join(t.TempDir(), "report.json"), &bytes.Buffer{}
	command := exec.CommandContext(t.Context(), s.binary, "-test.run=^TestScenarios$/^"+scenario+"$",
		"-sim.seed=1", "-sim.seeds="+strconv.Itoa(costSeeds), "-sim.report="+path)
	command.Dir, command.Env = s.folder, append(os.Environ(), "GOMAXPROCS=1")
	command.Stdout, command.Stderr = printed, printed
	require.NoError(t, command.Start())
	return func() time.Duration {
		require.NoError(t, command.Wait(), "%s of %s: %s", scenario, s.version, printed)
		text, err := os.ReadFile(path)
		require.NoError(t, err, "%s has not run %s", s.version, scenario)
		var report struct{ Runs int }
		require.NoError(t, json.Unmarshal(text, &report))
		require.Equal(t, costSeeds, report.Runs, "runs of %s in %s", scenario, s.version)
		used := command.ProcessState.UserTime() + command.ProcessState.SystemTime()
		require.Positive(t, used, "CPU time of %s in %s", scenario, s.version)
		return used / costSeeds
	}
}
