package guest

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
	"github.com/windtunnel/windtunnel/internal/dev/need"
)

// TestIsolated is no test, but the child process of the function natively. It brings up the loopback interface of its
// network namespace, and then executes the program.
func TestIsolated(t *testing.T) {
	args := need.Arguments(t)
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	loopback, err := unix.NewIfreq("lo")
	require.NoError(t, err)
	loopback.SetUint16(unix.IFF_UP)
	require.NoError(t, unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, loopback))
	require.NoError(t, unix.Exec(args[0], args, nil))
}

// natively runs a program in a new network namespace, and returns what it has printed.
func natively(t *testing.T, path string, args ...string) string {
	command := exec.Command("/proc/self/exe", "-test.run=^TestIsolated$", path)
	command.Args = append(command.Args, args...)
	command.Dir = t.TempDir()
	command.SysProcAttr = &unix.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: unix.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: unix.Getgid(), Size: 1}},
	}
	printed, err := command.CombinedOutput()
	if command.Process == nil {
		t.Skip("this system allows no network namespace:", err)
	}
	require.NoError(t, err, "%s", printed)
	return string(printed)
}

// The C program "sequences" runs random sequences of operations on sockets and pipes. It must print the same results as
// a guest and on the real kernel.
func TestSocketsAsInTheKernel(t *testing.T) {
	const perProcess, maxDifferences = 500, 5
	path := compileProgram(t, "sequences")
	if _, err := os.Stat("/proc/sys/net/ipv6"); err != nil {
		t.Skip("this kernel has no IPv6")
	}
	type batch struct{ from, count int }
	var batches []batch
	// These reach rare states: a dual-stack socket that changes from IPv6 to IPv4, and a bind after a refused connect.
	for _, seed := range []int{8682, 9351, 10149, 10396, 14546, 40316} {
		batches = append(batches, batch{seed, 1})
	}
	for from := 0; from < need.AtFull(500, 50000); from += perProcess {
		batches = append(batches, batch{from, perProcess})
	}
	differences := 0
	for _, b := range batches {
		args := []string{fmt.Sprint(b.from), fmt.Sprint(b.count)}
		native := natively(t, path, args...)
		for _, step := range []string{"accept: ok", "sendto: ok", "edges: ok 1", "ECONNRESET", "SIGPIPE 1"} {
			require.True(t, b.count == 1 || strings.Contains(native, step), "no sequence has %q", step)
		}
		printed, _ := runToEnd(t, path, Config{Args: args})
		want, got := strings.Split(native, "sequence ")[1:], strings.Split(printed, "sequence ")[1:]
		require.Len(t, got, len(want))
		for i := range want {
			// On a busy machine, Linux may deliver a packet after the call that has sent it.
			if got[i] == want[i] || "sequence "+got[i] == natively(t, path, fmt.Sprint(b.from+i), "1") {
				continue
			}
			t.Errorf("sequence %s", firstDifference(want[i], got[i]))
			differences++
			require.Less(t, differences, maxDifferences)
		}
	}
}

// firstDifference returns the lines that two different texts have in common, and the next line of each.
func firstDifference(want, got string) string {
	wanted, lines := strings.Split(want, "\n"), strings.Split(got, "\n")
	i := 0
	for i < min(len(wanted), len(lines))-1 && wanted[i] == lines[i] {
		i++
	}
	return fmt.Sprintf("%s\nLinux: %s\nguest: %s", strings.Join(wanted[:i], "\n"), wanted[i], lines[i])
}

func TestCallsThatWaitBehaveAsOnLinux(t *testing.T) {
	path := compileProgram(t, "blocking")
	want := natively(t, path)
	require.Contains(t, want, "done: 0")
	for seed := range uint64(2) {
		got, warnings := runToEnd(t, path, Config{Seed: seed, Shuffle: seed > 0})
		require.Equal(t, want, got, "seed %d", seed)
		require.NotContains(t, strings.Join(warnings, "\n"), "not simulated")
	}
}

// This is how a container of the simulated Docker runs: as a guest whose Config names no other nodes.
func TestAGuestWithoutPeersCannotReachOtherNodes(t *testing.T) {
	needServers(t)
	program, err := Find("bash", "/")
	require.NoError(t, err)
	m := start(t, Config{
		Program: program, Name: "own", Address: uint32(shm.AddressOf("own")), Now: shm.Epoch,
		Args: []string{"-c", ": </dev/tcp/own/80; : </dev/tcp/db/80; : </dev/tcp/10.1.2.3/80"},
		Send: func(e Event) { t.Errorf("it has sent %+v", e) },
	}, nil)
	require.NoError(t, m.runUntil(m.Ended))
	require.Equal(t, []string{"look-up of db", "tcp 10.1.2.3:80"}, m.RefusedAddresses())
}
