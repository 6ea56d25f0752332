package nodedisk_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// read returns the content of a file on the disk.
func read(t *testing.T, d *nodedisk.Disk, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(d.Folder, name))
	require.NoError(t, err)
	return string(text)
}

// Files that a test writes before a program starts count as synced. Changes that bypass the simulated disk while the
// program runs are reported in Lost.Outside, and survive a crash.
func TestFilesThatOthersChangeAreKept(t *testing.T) {
	d := newNode(t, "", 1, nodedisk.Options{}).Disk
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder, "before"), []byte("1"), 0o600))
	require.NoError(t, d.Prepare(exec.CommandContext(t.Context(), "true")))
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder, "before"), []byte("22"), 0o600))
	require.NoError(t, os.Mkdir(filepath.Join(d.Folder, "made"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder, "made", "file"), []byte("3"), 0o600))
	require.NoError(t, os.Remove(filepath.Join(d.Folder, "tmp")))
	lost, err := d.Crash(choice.NewSeeded(1))
	require.NoError(t, err)
	require.Equal(t, nodedisk.Lost{Outside: []string{"/before", "/made", "/made/file", "/tmp"}}, lost)
	require.Equal(t, "22", read(t, d, "before"))
	require.Equal(t, "3", read(t, d, "made/file"))
	info, err := os.Stat(filepath.Join(d.Folder, "made", "file"))
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
}

func TestCrashAgainFindsNoNewStateIfAllIsSynced(t *testing.T) {
	d := newNode(t, "", 1, nodedisk.Options{}).Disk
	_, _, err := d.CrashAgain(choice.NewSeeded(1))
	require.ErrorIs(t, err, nodedisk.ErrNoPowerCut)
	require.NoError(t, d.WriteFile("file", []byte("1"), time.Unix(1, 0)))
	_, err = d.Crash(choice.NewSeeded(1))
	require.NoError(t, err)
	for seed := range uint64(20) {
		_, isNew, err := d.CrashAgain(choice.NewSeeded(seed))
		require.NoError(t, err)
		require.False(t, isNew)
	}
	require.Equal(t, "1", read(t, d, "file"))
}

func TestTheCostOfWriteFileDoesNotGrowWithTheDisk(t *testing.T) {
	d, files := newNode(t, "", 1, nodedisk.Options{}).Disk, 0
	write := func() {
		files++
		require.NoError(t, d.WriteFile(fmt.Sprintf("/src/%d/file", files), []byte(fmt.Sprint(files)), time.Unix(1, 0)))
	}
	first := testing.AllocsPerRun(5, write)
	require.Less(t, testing.AllocsPerRun(40, write), 2*first)
	require.NoError(t, d.Prepare(exec.CommandContext(t.Context(), "true")))
	require.Less(t, testing.AllocsPerRun(5, write), 2*first, "after a program has had the disk")
	lost, err := d.Crash(everythingLost{})
	require.NoError(t, err)
	require.Empty(t, lost)
	for ; files > 0; files-- {
		require.Equal(t, fmt.Sprint(files), read(t, d, fmt.Sprintf("src/%d/file", files)))
	}
}

func TestCorruptInvertsASector(t *testing.T) {
	d := newNode(t, "", 1, nodedisk.Options{Sector: 512}).Disk
	data := make([]byte, 1000)
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder, "file"), data, 0o600))
	require.NoError(t, d.Prepare(exec.CommandContext(t.Context(), "true")))
	require.NoError(t, d.Corrupt("/file", 700))
	for i := 512; i < len(data); i++ {
		data[i] = 0xff
	}
	require.Equal(t, string(data), read(t, d, "file"))
	lost, err := d.Crash(choice.NewSeeded(1))
	require.NoError(t, err)
	require.Empty(t, lost)
	require.Equal(t, string(data), read(t, d, "file"))
	require.ErrorIs(t, d.Corrupt("/missing", 0), os.ErrNotExist)
	require.NoError(t, d.Corrupt("/file", 1000))
}

func TestOptionsAndFaultsHaveLimits(t *testing.T) {
	_, err := nodedisk.New(t.TempDir(), "a", nodedisk.Options{Sector: 1000})
	require.EqualError(t, err, "a disk has sectors of 1000 bytes: must be 512 or 4096")
	_, err = nodedisk.New(filepath.Join(t.TempDir(), "missing"), "a", nodedisk.Options{})
	require.ErrorIs(t, err, os.ErrNotExist)
	d := newNode(t, "", 1, nodedisk.Options{}).Disk
	require.ErrorContains(t, d.SetFaults(nodedisk.Faults{Failing: 1001}), "must be 0 to 1000, and not negative")
}
