package sim

import (
	"errors"
	"fmt"
	"io/fs"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/envtest"
	"github.com/windtunnel/windtunnel/sim/choice"
)

func TestASimulatedDiskMeetsTheContractOfDisk(t *testing.T) {
	for seed := range uint64(10) {
		w := NewWorld(Config{Chooser: choice.NewSeeded(seed)})
		n := w.AddNode("a", nil)
		require.NoError(t, n.Disk().Configure(DiskConfig{Write: UniformLatency(0, ms), Sync: ConstantLatency(ms)}))
		w.Workload(n, "main", func(env core.Env) {
			if err := envtest.CheckDisk(DiskOf(env)); err != nil {
				w.Fail("disk", err.Error())
			}
		})
		require.Nil(t, w.Run())
	}
}

// contentAfterCrash runs use on a node until it returns, crashes the node, and returns the files by name.
func contentAfterCrash(t *testing.T, seed uint64, use func(core.Disk) error) map[string]string {
	t.Helper()
	w := NewWorld(Config{Chooser: choice.NewSeeded(seed), Stalls: Quiet()}) // Quiet: no task is delayed
	used := false
	n := w.AddNode("a", func(env core.Env) {
		if used {
			return
		}
		if err := use(DiskOf(env)); err != nil {
			w.Fail("disk", err.Error())
		}
		used = true
		_ = env.Sleep(env.Context(), core.Forever)
	})
	w.After(time.Second, "crash", n.Restart)
	require.Nil(t, w.Run())
	require.True(t, used)
	files := map[string]string{}
	names, err := n.Disk().Names()
	require.NoError(t, err)
	for _, name := range names {
		f, err := n.Disk().Open(name)
		require.NoError(t, err)
		size, err := f.Size()
		require.NoError(t, err)
		content := make([]byte, size)
		_, err = f.ReadAt(content, 0)
		require.NoError(t, err)
		files[name] = string(content)
	}
	return files
}

// save writes a new file.
func save(d core.Disk, name, content string, sync bool) error {
	f, err := d.Create(name)
	if err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(content), 0)
	if err == nil && sync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

func TestWhatWasSyncedSurvivesACrash(t *testing.T) {
	for seed := range uint64(50) {
		files := contentAfterCrash(t, seed, func(d core.Disk) error {
			return errors.Join(save(d, "new", "content", true), d.Rename("new", "name"), d.Sync())
		})
		require.Equal(t, map[string]string{"name": "content"}, files, "seed %d", seed)
	}
}

// Each program misses one Sync. A crash must then be able to show everything that the missing Sync prevents, and
// nothing else.
func TestACrashShowsWhatAMissingSyncCanDo(t *testing.T) {
	twoSectors := string(make([]byte, sectorSize)) + "x"
	long := func(letter byte) string {
		b := make([]byte, 2*sectorSize)
		for i := range b {
			b[i] = letter
		}
		return string(b)
	}
	for _, c := range []struct {
		name string
		use  func(core.Disk) error
		want []map[string]string
	}{
		{
			"names", func(d core.Disk) error {
				return errors.Join(save(d, "a", "1", true), d.Rename("a", "b"), save(d, "a", "2", true))
			},
			[]map[string]string{{}, {"a": "1"}, {"b": "1"}, {"a": "2", "b": "1"}},
		}, {
			"content", func(d core.Disk) error { return errors.Join(save(d, "a", "1", false), d.Sync()) },
			[]map[string]string{{"a": ""}, {"a": "1"}, {"a": "\x00"}},
		}, {
			"sectors", func(d core.Disk) error {
				if err := errors.Join(save(d, "a", long('a'), true), d.Sync()); err != nil {
					return err
				}
				f, err := d.Open("a")
				if err != nil {
					return err
				}
				_, err = f.WriteAt([]byte(long('b')), 0)
				return err
			},
			[]map[string]string{
				{"a": long('a')}, {"a": long('b')},
				{"a": long('a')[sectorSize:] + long('b')[sectorSize:]},
				{"a": long('b')[sectorSize:] + long('a')[sectorSize:]},
			},
		}, {
			"order", func(d core.Disk) error {
				f, err := d.Create("a")
				if err != nil {
					return err
				}
				_, first := f.WriteAt([]byte("1"), 0)
				_, second := f.WriteAt([]byte("x"), sectorSize)
				return errors.Join(first, second, d.Sync())
			},
			[]map[string]string{
				{"a": ""}, {"a": "1"}, {"a": "\x00"}, {"a": twoSectors}, {"a": "1" + twoSectors[1:]},
				{"a": twoSectors[:sectorSize] + "\x00"}, {"a": "1" + twoSectors[1:sectorSize] + "\x00"},
			},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			seen := map[string]bool{}
			for seed := range uint64(200) {
				files := contentAfterCrash(t, seed, c.use)
				require.Contains(t, c.want, files)
				seen[fmt.Sprint(files)] = true
			}
			require.Len(t, seen, len(c.want))
		})
	}
}

// After a failed Sync, a later successful Sync proves nothing about the earlier write.
func TestASyncAfterAFailedSyncStoresOnlyLaterWrites(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(50) {
		files := contentAfterCrash(t, seed, func(core core.Disk) error {
			d := core.(*Disk)
			f, err := d.Create("a")
			if err != nil {
				return err
			}
			_, err = f.WriteAt([]byte("1"), 0)
			if err != nil {
				return err
			}
			d.config.FailedSyncs = 1000
			if err := f.Sync(); !errors.Is(err, ErrDisk) {
				return fmt.Errorf("the failing sync returned %w", err)
			}
			d.config.FailedSyncs = 0
			return errors.Join(f.Sync(), d.Sync())
		})
		seen[files["a"]] = true
	}
	require.Equal(t, map[string]bool{"": true, "1": true, "\x00": true}, seen)
}

func TestAFullDiskTakesWhatFits(t *testing.T) {
	d := NewWorld(Config{}).AddNode("a", nil).Disk()
	require.NoError(t, d.Configure(DiskConfig{Capacity: 10}))
	require.NoError(t, save(d, "a", "123456", true))
	f, err := d.Create("b")
	require.NoError(t, err)
	n, err := f.WriteAt([]byte("123456"), 0)
	require.ErrorIs(t, err, core.ErrNoSpace)
	require.Equal(t, 4, n)
	require.ErrorIs(t, f.Truncate(5), core.ErrNoSpace)
	require.NoError(t, d.Remove("a"))
	_, err = f.WriteAt([]byte("56"), 4)
	require.NoError(t, err)
}

func TestCorruptionChangesOneSector(t *testing.T) {
	d := NewWorld(Config{}).AddNode("a", nil).Disk()
	require.NoError(t, save(d, "a", string(make([]byte, 3*sectorSize)), true))
	d.Corrupt("a", sectorSize+7)
	f, err := d.Open("a")
	require.NoError(t, err)
	content := make([]byte, 3*sectorSize)
	_, err = f.ReadAt(content, 0)
	require.NoError(t, err)
	for i, b := range content {
		require.Equal(t, i/sectorSize == 1, b == 0xff, i)
	}
}

func TestAFileOfAnEarlierProcessIsClosed(t *testing.T) {
	n := NewWorld(Config{}).AddNode("a", nil)
	f, err := n.Disk().Create("a")
	require.NoError(t, err)
	n.Restart()
	require.ErrorIs(t, f.Sync(), fs.ErrClosed)
}

func TestDiskConfigIsChecked(t *testing.T) {
	d := NewWorld(Config{}).AddNode("a", nil).Disk()
	for text, config := range map[string]DiskConfig{
		"FailedReads is 1001": {FailedReads: 1001}, "Capacity is -1": {Capacity: -1},
		"Sync.Least is -1ns": {Sync: ConstantLatency(-1)},
	} {
		require.ErrorContains(t, d.Configure(config), text)
	}
}

func TestCallsOfASlowDiskEndSoonAfterItRecovers(t *testing.T) {
	const longest = 10 * ms
	late := 0 // calls during which the disk recovered
	forEachSeed(t, 20, func(seed uint64) {
		runOnOneNode(t, seed, func(w *World, env core.Env) {
			disk := DiskOf(env)
			require.NoError(t, disk.Configure(DiskConfig{Sync: UniformLatency(ms, longest)}))
			file, err := disk.Create("file")
			require.NoError(t, err)
			slow := &episode{strength: strengths - 1}
			slowDisk(nil, slow, disk.node)
			w.After(100*ms, "the disk recovers", slow.undo)
			for w.Now() < 100*ms {
				require.NoError(t, file.Sync())
			}
			require.LessOrEqual(t, w.Now(), 100*ms+longest)
			if w.Now() > 100*ms {
				late++
			}
		})
	})
	require.Greater(t, late, 10)
}
