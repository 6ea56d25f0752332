package nodedisk_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// build returns a program of testdata that was built with an overlay.
func build(t *testing.T, name string) string {
	t.Helper()
	need.Compiler(t)
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	toolchain, err := overlay.FindToolchain(t.Context(), ".")
	require.NoError(t, err)
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	require.NoError(t, err)
	binary := filepath.Join(t.TempDir(), name)
	command := o.Command(t.Context(), ".", "build", "-overlay", o.File, "-o", binary, "./testdata/"+name)
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return binary
}

// node is a program with a disk.
type node struct {
	t      *testing.T
	binary string
	seed   uint64
	*nodedisk.Disk
}

func newNode(t *testing.T, binary string, seed uint64, options nodedisk.Options) node {
	t.Helper()
	folder, err := os.MkdirTemp(t.TempDir(), "node")
	require.NoError(t, err)
	disk, err := nodedisk.New(folder, "a", options)
	require.NoError(t, err)
	t.Cleanup(disk.Close)
	return node{t, binary, seed, disk}
}

// run runs the program to its end, and returns what it printed.
func (n node) run(args ...string) string {
	n.t.Helper()
	run := overlay.Run{Binary: n.binary, Seed: n.seed, Timeout: time.Minute, Prepare: func(c *exec.Cmd) {
		c.Args = append(c.Args[:1], args...)
		require.NoError(n.t, n.Prepare(c))
	}}
	run.FilesOfC = true // C code uses the simulated disk, too
	result, err := run.Start(n.t.Context())
	require.NoError(n.t, err)
	require.False(n.t, result.TimedOut, "%s", result.Output)
	return string(result.Output)
}

// count returns the number that follows the last match of a pattern, or -1.
func count(output, pattern string) int {
	found := regexp.MustCompile(pattern+` (\d+)`).FindAllStringSubmatch(output, -1)
	if len(found) == 0 {
		return -1
	}
	n, _ := strconv.Atoi(found[len(found)-1][1])
	return n
}

// lastSync is the number of the last file sync that the test program "stores" makes for the kind "rename". The program
// syncs three folders first, and then a file and a folder for each number that it stores.
const lastSync = 3 + 2*20 - 1

// A correct store loses nothing that it has stored. A store that omits a step loses data, or cannot be opened again.
func TestPowerCutsExposeStoresThatSkipAStep(t *testing.T) {
	const seeds = 25 // power cuts for each kind of store
	binary := build(t, "stores")
	for _, c := range []struct {
		kind    string // the kind of store; see testdata/stores
		options nodedisk.Options
		faults  nodedisk.Faults
		sync    uint64 // the number of the sync that fails
		fails   bool   // some power cut must lose data
	}{
		{kind: "rename"},
		{kind: "rename", options: nodedisk.Options{Strict: true, Sector: 512}},
		{kind: "rename-nosync", fails: true},
		{kind: "rename-nofolder", fails: true},
		{kind: "rename", sync: lastSync},
		{kind: "rename-retry", sync: lastSync, fails: true},
		{kind: "bolt"},
		{kind: "bolt", faults: nodedisk.Faults{Failing: 20}},
		{kind: "bolt-nosync", fails: true},
		{kind: "mapped"},
		{kind: "mapped-nosync", fails: true},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			trial := newNode(t, binary, 1, c.options)
			require.Equal(t, 19, count(trial.run(c.kind), "stored"))
			require.Equal(t, "has 20\n", trial.run(c.kind, "check"))
			operations, failed := trial.Status().Operations, 0
			for seed := range uint64(seeds) {
				n := newNode(t, binary, seed, c.options)
				require.NoError(t, n.SetFaults(c.faults))
				if c.sync > 0 {
					n.FailSync(c.sync, 0)
				}
				if seed%4 != 0 { // otherwise the power fails after the end
					n.CutPower(1+choice.Mix(seed, 1)%operations, seed%2 == 1)
				}
				printed := n.run(c.kind)
				_, err := n.Crash(choice.NewSeeded(seed))
				require.NoError(t, err)
				require.NoError(t, n.SetFaults(nodedisk.Faults{}))
				after := n.run(c.kind, "check")
				if has := count(after, "has"); has <= count(printed, "stored") {
					failed++
					require.True(t, c.fails, "seed %d: %s\nthen %s", seed, printed, after)
				}
			}
			t.Logf("%d of %d failed", failed, seeds)
			require.Equal(t, c.fails, failed > 0)
		})
	}
}

func TestProgramsNoticeFaults(t *testing.T) {
	binary := build(t, "stores")
	for _, c := range []struct {
		faults  nodedisk.Faults
		printed string
		count   func(nodedisk.Status) uint64
	}{
		{nodedisk.Faults{Full: true}, "no space left on device", func(s nodedisk.Status) uint64 { return s.Denied }},
		{nodedisk.Faults{Failing: 1000}, "input/output error", func(s nodedisk.Status) uint64 { return s.Failed }},
		{nodedisk.Faults{Slow: time.Second}, "stored 19", func(s nodedisk.Status) uint64 { return s.Slowed }},
	} {
		n := newNode(t, binary, 1, nodedisk.Options{})
		require.NoError(t, n.SetFaults(c.faults))
		require.Contains(t, n.run("rename"), c.printed, "%+v", c.faults)
		require.Positive(t, c.count(n.Status()), "%+v", c.faults)
	}
}

// The stacks of a power cut, and of the data that it loses, point to the lines of the program.
func TestLossesNameTheProgram(t *testing.T) {
	n := newNode(t, build(t, "stores"), 1, nodedisk.Options{})
	n.SetRecordStacks(true)
	n.CutPower(50, false)
	n.run("rename-nosync")
	status := n.Status()
	require.True(t, status.Cut)
	at := overlay.ParseStack(status.Stack)
	require.Equal(t, "main.go", filepath.Base(at[0].File))
	lost, err := n.Crash(everythingLost{})
	require.NoError(t, err)
	require.Equal(t, lost.Names+lost.Changes, len(lost.Losses))
	last := lost.Losses[len(lost.Losses)-1]
	require.Regexp(t, `^\d+ bytes of /var/lib/store/numbers.json at 0 are lost$`, last.What)
	require.Equal(t, "main.renamed.add", overlay.ParseStack(last.Stack)[0].Function)
}

// everythingLost picks the first non-default alternative of every choice, so that a power cut loses all unsynced data.
type everythingLost struct{}

func (everythingLost) Choose(c choice.Choice) int { return min(1, c.Alternatives-1) }

// A program sees the same disk in each run. The host's records of the disk have every change, so a copy made from them
// equals the disk.
func TestProgramsSeeTheirOwnDisk(t *testing.T) {
	binary := build(t, "sees")
	n := newNode(t, binary, 1, nodedisk.Options{})
	printed := n.run()
	require.Equal(t, `works in /data /data
root is /
names [a b c d deep] true
/data/a -rw-r----- 3s
/data/b -rw-r----- 4s
/data drwxr-x--- 1s
/absolute leads to /data/a a
relative leads to data/b b
own settings: nobody
[/data/a /data/b /data/d /data/moved /data/named]
done
`, printed)
	again := newNode(t, binary, 1, nodedisk.Options{})
	require.Equal(t, printed, again.run())

	whole := filepath.Join(t.TempDir(), "whole")
	require.NoError(t, n.Copy(whole))
	out, err := exec.CommandContext(t.Context(), "diff", "-r", "--no-dereference", n.Folder, whole).CombinedOutput()
	require.Regexp(t, `^(Symbolic links \S+/absolute and \S+/absolute differ\n)?$`, string(out), "%v", err)
}

func TestInotifyHasTheEventsOfTheKernel(t *testing.T) {
	n := newNode(t, build(t, "watches"), 1, nodedisk.Options{})
	native := exec.CommandContext(t.Context(), n.binary, "events")
	native.Dir = t.TempDir()
	want, err := native.CombinedOutput()
	require.NoError(t, err, "%s", want)
	require.Equal(t, string(want), n.run("events"))
	require.Equal(t, 3, strings.Count(n.run("times"), "true"), "in a second process on the same disk")
}

func TestASyncOfMappedMemoryHoldsDuringConcurrentWrites(t *testing.T) {
	n := newNode(t, build(t, "watches"), 1, nodedisk.Options{})
	require.Equal(t, "meanwhile\n", n.run("mapped"))
	_, err := n.Crash(everythingLost{})
	require.NoError(t, err)
	require.Equal(t, "new", read(t, n.Disk, "mapped"))
}
