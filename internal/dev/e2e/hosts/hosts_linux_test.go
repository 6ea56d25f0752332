package hosts

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// trial is a test case that runs in a fleet of its own: a load test cluster of real processes, each on its own host.
type trial struct {
	name  string
	shape shape // the nodes that the fleet has
	check func(*fleet)
}

// maxFleets is how many trials run at once. They mostly wait, so the flag -parallel would allow too few.
const maxFleets = 12

func TestFailuresBetweenHosts(t *testing.T) {
	need.Full(t)
	need.RealTime(t)
	need.Program(t, "etcd")
	program := flag.Arg(0)
	if program == "" {
		rerunInUserNamespace(t)
		return
	}
	var running sync.WaitGroup
	var starting sync.Mutex // staggers the starts of fleets, which need most of the CPU time
	slots := make(chan struct{}, maxFleets)
	for _, c := range allTrials() {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(c.name, func(t *testing.T) {
				starting.Lock()
				time.AfterFunc(2*time.Second, starting.Unlock)
				c.check(startFleet(t, program, c.shape))
			})
		})
	}
	running.Wait()
	t.Run("no fault", func(t *testing.T) {
		f := startFleet(t, program, shape{etcdMembers: 3, standbyGates: 2, standbyManagers: 1, secondDatacenter: true})
		j := f.run(10 * time.Second)
		require.Zero(t, j.requireNoLoss().Unwindowed)
		require.Len(t, j.requestTimesOf(worker), int(j.planned/2))
	})
	t.Run("the verdict is true", func(t *testing.T) {
		// The test controls the clock and the disk of an intercepted host.
		verdictAgreesWithTheTarget(startFleet(t, program, shape{secondDatacenter: true, intercepted: []string{worker}}))
	})
}

func allTrials() []trial {
	trials := slices.Concat(networkTrials, verdictTrials)
	for _, o := range outages {
		trials = append(trials, o.trial(outbound), o.trial(inbound), o.trial(bothWays))
	}
	for _, r := range failureRows {
		trials = append(trials, r.trials...)
	}
	return trials
}

// rerunInUserNamespace builds windtunnel, and reruns this test with the path of the binary as its argument. The new
// process is in a user namespace, where it may create the network namespaces that serve as hosts.
func rerunInUserNamespace(t *testing.T) {
	program := filepath.Join(t.TempDir(), "windtunnel")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "../../../../cmd/windtunnel")
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s", output)
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	c := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$/"+subtests, program)
	c.Stdout = t.Output()
	c.Stderr = c.Stdout
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	require.NoError(t, c.Start(), "the test needs user namespaces")
	require.NoError(t, c.Wait())
}

// The manual is docs/operating/outages.md. The variables failureRows and outages must repeat its two tables.
func TestEachRowOfTheManualHasTrials(t *testing.T) {
	var failures, links []string
	for _, r := range failureRows {
		require.NotEmpty(t, r.trials, r.fails)
		failures = append(failures, fmt.Sprintf("| %s | %s |", r.fails, r.happens))
	}
	require.Equal(t, readTable(t, "| what fails | what happens |"), failures)
	for _, o := range outages {
		links = append(links, fmt.Sprintf("| %s | %v s |", o.link, o.lasts.Seconds()))
	}
	require.Equal(t, readTable(t, "| link | outage |"), links)
}

// readTable returns the rows under a header in the page on outages.
func readTable(t *testing.T, header string) []string {
	text, err := os.ReadFile("../../../../docs/operating/outages.md")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(text), header+"\n")
	require.True(t, found, "the page has no table %s", header)
	table, _, _ := strings.Cut(rest, "\n\n")
	return strings.Split(strings.TrimSpace(table), "\n")[1:]
}
