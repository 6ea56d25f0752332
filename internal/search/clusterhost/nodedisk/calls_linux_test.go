package nodedisk_test

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// rerunIsolated runs the test again in a private mount namespace, where only its temporary folder can be changed.
// Inside the namespace, it returns the binary of a program of testdata. Outside, it waits for that run and returns "".
func rerunIsolated(t *testing.T, program string) (binary string) {
	t.Helper()
	if flag.NArg() > 0 {
		private := &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY, Propagation: unix.MS_PRIVATE}
		require.NoError(t, unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, private))
		require.NoError(t, unix.Mount(os.TempDir(), os.TempDir(), "", unix.MS_BIND, ""))
		writable := &unix.MountAttr{Attr_clr: unix.MOUNT_ATTR_RDONLY}
		require.NoError(t, unix.MountSetattr(unix.AT_FDCWD, os.TempDir(), 0, writable))
		return flag.Arg(0)
	}
	command := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^"+t.Name()+"$", build(t, program))
	command.Env = append(os.Environ(), "TMPDIR="+t.TempDir(), "GOTMPDIR=")
	command.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	out, err := command.CombinedOutput()
	if err != nil && command.Process == nil {
		t.Skipf("this machine cannot make a private mount namespace: %v", err)
	}
	require.NoError(t, err, "%s", out)
	return ""
}

// stamps describes the files of a folder with their ctimes, so that any change shows.
func stamps(t *testing.T, folder string) (all []string) {
	t.Helper()
	require.NoError(t, filepath.Walk(folder, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			all = append(all, fmt.Sprint(path, info.Mode(), info.Size(), info.Sys().(*syscall.Stat_t).Ctim))
		}
		return err
	}))
	return all
}

func TestNothingOutsideTheDiskChanges(t *testing.T) {
	binary := rerunIsolated(t, "calls")
	if binary == "" {
		return
	}
	outside := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(outside, "folder"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(outside, "settings"), []byte("of the machine"), 0o644))
	require.NoError(t, unix.Mount(outside, "/etc", "", unix.MS_BIND, ""))
	before := stamps(t, outside)
	args := []string{"escape", outside}
	want := "of the machine and the node\ndevice: EPERM\nroot: EPERM\nnull: ok\nprinted\n"
	const withScopes = 6 // the first version of Landlock that restricts signals
	version, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	if errno == 0 && version >= withScopes {
		args, want = append(args, "landlock"), want+"other program fails: true\nsignal: EPERM\n"
	}
	n := newNode(t, binary, 1, nodedisk.Options{})
	require.Equal(t, want, n.run(args...))

	for _, link := range []string{"/relative", "/absolute", "/through", "/device"} { // the host follows them, too
		require.NoError(t, n.WriteFile(link+"/settings", []byte("of the node"), time.Unix(1, 0)))
		require.NoError(t, n.Corrupt(link+"/settings", 0))
		text, err := n.ReadFile(link + "/settings")
		require.NoError(t, err)
		require.Len(t, text, len("of the node"))
	}
	require.Equal(t, before, stamps(t, outside))
}

// The program testdata/calls stores a file in each of several ways, and then describes what is on its disk. The file
// must survive a power cut unchanged, unless the name of the way begins with "unsynced".
func TestFileSystemCallsOnTheSimulatedDisk(t *testing.T) {
	binary := build(t, "calls")
	for _, way := range []string{
		"unnamed", "unnamed and mapped", "second link", "second link, mapped and closed", "through a link", "remapped",
		"partly unmapped", "copied with O_SYNC", "unix.Sync", "raw fsync", "attribute", "removed attribute",
		"chmod before a synced name", "unsynced chmod", "unsynced attribute", "unsynced beside O_DSYNC",
		"long write within a page",
	} {
		t.Run("power cut/"+way, func(t *testing.T) {
			n := newNode(t, binary, 1, nodedisk.Options{})
			require.Empty(t, n.run("store", way))
			before := n.run("describe")
			_, err := n.Crash(everythingLost{})
			require.NoError(t, err)
			if strings.HasPrefix(way, "unsynced") {
				require.NotEqual(t, before, n.run("describe"))
				return
			}
			for seed := range uint64(4) {
				require.Equal(t, before, n.run("describe"))
				_, _, err := n.CrashAgain(choice.NewSeeded(seed))
				require.NoError(t, err)
			}
		})
	}
	t.Run("full disk", func(t *testing.T) {
		n := newNode(t, binary, 1, nodedisk.Options{})
		require.Empty(t, n.run("store", "remapped"))
		require.NoError(t, n.SetFaults(nodedisk.Faults{Full: true}))
		require.Equal(t, "overwrite: ok ok ok ok\ngrow: ENOSPC ENOSPC ENOSPC\n", n.run("full"))
	})
	// The program prints what it learns of its simulated machine.
	t.Run("machine", func(t *testing.T) {
		disk, err := nodedisk.NewStandard(t.TempDir(), "a", nodedisk.Options{})
		require.NoError(t, err)
		defer disk.Close()
		n := node{t, binary, 1, disk}
		require.Equal(t, `ages: 1m1s 1s 1s 1s
touched: 0s
target: 301 301
program: /opt/bin/calls hello
clocks: 1h0m0s 0s 0s 0s
`, n.run("machine"))
	})
}
