package nodedisk_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/sim/choice"
)

const (
	sequencesPerProcess = 100
	maxDifferences      = 5 // the most differences that a test reports
)

// sequence and call are the input of the program in testdata/sequences, which documents their fields. The program has a
// list of steps, which are kinds of file or socket operations, and call.Kind selects a step.
type sequence struct {
	Number   int
	SyncsAll bool
	Calls    []call
}

type call struct {
	Kind    int
	Paths   [2]string
	Numbers []int
}

// anyCalls generates the calls of a sequence. Rapid prefers small numbers, so with an offset each sequence prefers
// other steps.
var anyCalls = rapid.Custom(func(t *rapid.T) []call {
	offset := rapid.IntRange(0, 1<<16).Draw(t, "offset")
	calls := make([]call, rapid.IntRange(30, 60).Draw(t, "calls"))
	for i := range calls {
		calls[i] = call{
			// A prime stride, because neighbouring steps in the list are alike.
			Kind:    offset + 1009*anyNumber.Draw(t, "kind"),
			Paths:   [2]string{anyPath.Draw(t, "path"), anyPath.Draw(t, "second path")},
			Numbers: anyNumbers.Draw(t, "numbers"),
		}
	}
	return calls
})

var (
	anyNumber  = rapid.IntRange(0, 1<<12)
	anyNumbers = rapid.SliceOfN(anyNumber, 12, 12)
	// Most paths have one component. Some have dots and slashes, and any component may be a link.
	anyPath = rapid.OneOf(
		rapid.StringMatching(`/?[abc]`), rapid.StringMatching(`(a/)?[abc]`),
		rapid.StringMatching(`/?(([abc]|a|\.|\.\.)/){0,3}([abc]|[abc]/|\.|\.\.)|/`))
)

// comparison runs the program in testdata/sequences on the real kernel, and on a node.
type comparison struct {
	*testing.T
	binary, kind string // the path of the program, and its mode: "files" or "sockets"
	simulate     func(c comparison, input []byte) string
	marshal      func([]sequence) ([]byte, error)
	native       syscall.SysProcAttr // attributes of the process that runs on the real kernel
}

func marshalJSON(all []sequence) ([]byte, error) { return json.Marshal(all) }

var ownNetwork = syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}

// File operations have the results that they have after chroot, and what they have synced survives a power cut.
func TestFilesAsInTheKernel(t *testing.T) {
	if binary := rerunIsolated(t, "sequences"); binary != "" {
		comparison{t, binary, "files", simulateFiles, marshalJSON, ownNetwork}.run()
	}
}

// Socket operations have the results that they have on the loopback interface of a new network namespace.
func TestSocketsAsInTheKernel(t *testing.T) {
	if _, err := os.Stat("/proc/sys/net/ipv6"); err != nil {
		t.Skip("this kernel has no IPv6")
	}
	if binary := rerunIsolated(t, "sequences"); binary != "" {
		comparison{t, binary, "sockets", simulateSockets, marshalJSON, ownNetwork}.run()
	}
}

func (c comparison) run() {
	var unseen []string // the steps that have never succeeded
	differences := 0
	for from, end := 0, need.AtFull(300, 10000); from < end; from += sequencesPerProcess {
		var all []sequence
		for seed := from; seed < min(from+sequencesPerProcess, end); seed++ {
			all = append(all, sequence{seed, seed == from, anyCalls.Example(seed)})
		}
		steps, want := c.natively(all...)
		if from == 0 {
			unseen = steps
		}
		unseen = slices.DeleteFunc(unseen, func(step string) bool {
			return slices.ContainsFunc(want, regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(step)+`\(.* ok$`).MatchString)
		})
		for i, got := range c.simulated(all...) {
			if got != want[i] && !c.confirm(all[i], got) {
				differences++
				require.Less(c, differences, maxDifferences, "differences")
			}
		}
	}
	require.Empty(c, unseen, "steps that have never succeeded")
}

// confirm runs a sequence on the kernel again, because the kernel draws ports at random and may be late with a packet.
// It reports whether the kernel's results now equal got, the node's results. If not, it fails the test with the
// shortest differing sequence that it can find.
func (c comparison) confirm(s sequence, got string) (same bool) {
	_, want := c.natively(s)
	for i := len(s.Calls) - 1; i >= 0 && want[0] != got; i-- {
		shorter := s
		shorter.Calls = slices.Delete(slices.Clone(s.Calls), i, i+1)
		_, real := c.natively(shorter)
		if simulated := c.simulated(shorter); real[0] != simulated[0] {
			s, want, got = shorter, real, simulated[0]
		}
	}
	if want[0] == got {
		return true
	}
	agreed := 0
	for line := range strings.Lines(got) {
		if !strings.HasPrefix(want[0][agreed:], line) {
			break
		}
		agreed += len(line)
	}
	c.Errorf("sequence %d\n%sthen with the kernel:\n%sand on a node:\n%s",
		s.Number, got[:agreed], want[0][agreed:], got[agreed:])
	return false
}

func (c comparison) encode(all []sequence) []byte {
	input, err := c.marshal(all)
	require.NoError(c, err)
	return input
}

// folder returns a new folder that contains the file "input", and a function that removes the folder.
func (c comparison) folder(input []byte) (name string, remove func()) {
	name = c.TempDir()
	require.NoError(c, os.WriteFile(filepath.Join(name, "input"), input, 0o644))
	return name, func() { require.NoError(c, os.RemoveAll(name)) }
}

// split returns the names of the steps that the program has, and what it has printed for each of n sequences.
func (c comparison) split(output string, n int) (steps, printed []string) {
	parts := strings.Split(output, "--\n")
	require.Len(c, parts, n+1, "%s", output[max(0, len(output)-4000):])
	return strings.Split(strings.TrimSpace(parts[0]), "\n"), parts[1:]
}

func (c comparison) natively(all ...sequence) (steps, printed []string) {
	folder, remove := c.folder(c.encode(all))
	defer remove()
	command := exec.CommandContext(c.Context(), c.binary, c.kind, "natively", "input")
	command.Dir, command.SysProcAttr = folder, &c.native
	output, err := command.CombinedOutput()
	require.NoError(c, err, "%s", output[max(0, len(output)-4000):])
	return c.split(string(output), len(all))
}

func (c comparison) simulated(all ...sequence) []string {
	_, printed := c.split(c.simulate(c, c.encode(all)), len(all))
	return printed
}

func simulateFiles(c comparison, input []byte) string {
	return simulateOnDisk(c, input, func(disk *nodedisk.Disk, args ...string) string {
		return node{c.T, c.binary, 1, disk}.run(args...)
	})
}

// simulateOnDisk returns what the program prints, with a line for each piece of synced state that a power cut has lost.
func simulateOnDisk(c comparison, input []byte, run func(disk *nodedisk.Disk, args ...string) string) string {
	seed := choice.HashString(0, string(input[:min(len(input), 20)])) // includes the first sequence's number
	folder, remove := c.folder(nil)
	defer remove()
	disk, err := nodedisk.New(folder, "a", nodedisk.Options{Strict: seed%2 == 0})
	require.NoError(c, err)
	defer disk.Close()
	require.NoError(c, disk.WriteFile("/input", input, time.Unix(1, 0)))
	output := run(disk, "files", "simulated", "/input")

	lost, err := disk.Crash(everythingLost{})
	require.NoError(c, err)
	require.Empty(c, lost.Outside, "files have changed without an entry in the disk's records")
	survived := map[string]int{}
	count := func() {
		for fact := range strings.Lines(run(disk, "kept")) {
			survived[fact]++
		}
	}
	count()
	_, _, err = disk.CrashAgain(choice.NewSeeded(seed))
	require.NoError(c, err)
	count()

	var checked strings.Builder
	for line := range strings.Lines(output) {
		if fact, durable := strings.CutPrefix(line, "durable "); !durable {
			checked.WriteString(line)
		} else if survived[fact] < 2 {
			name, _, _ := strings.Cut(fact, " ")
			left := slices.Sorted(maps.Keys(survived))
			left = slices.DeleteFunc(left, func(other string) bool { return !strings.HasPrefix(other, name+" ") })
			fmt.Fprintf(&checked, "lost in a power cut: %sthere is: %v\n", fact, left)
		}
	}
	return checked.String()
}

func simulateSockets(c comparison, input []byte) string {
	folder, remove := c.folder(input)
	defer remove()
	program := overlay.Run{Binary: c.binary, Folder: folder, Seed: 1, Prepare: func(command *exec.Cmd) {
		command.Args = append(command.Args[:1], "sockets", "simulated", "input")
	}}
	result, err := nodes.Run{Test: program, Chooser: choice.NewReplayer(nil, nil)}.Start(c.Context())
	require.NoError(c, err)
	require.True(c, result.Passed, "%s", result.Output[max(0, len(result.Output)-4000):])
	return string(result.Output)
}
