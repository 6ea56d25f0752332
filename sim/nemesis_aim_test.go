package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// runFaulty boots the nodes "a" and "b", and runs them for four seconds. Each kind of fault in faults.Kinds may hit
// either node.
func runFaulty(t *testing.T, config Config, faults Faults, boot func(core.Env)) *World {
	t.Helper()
	config.Stalls = Quiet()
	w := NewWorld(config)
	w.AddNode("a", boot)
	w.AddNode("b", boot)
	w.Workload(w.AddNode("clock", nil), "wait", func(env core.Env) { _ = env.Sleep(env.Context(), 4*time.Second) })
	faults.Nodes, faults.NoSwarm = map[FaultKind][]string{}, true
	faults.StartAfter, faults.Until = time.Second, 3*time.Second
	for _, kind := range faults.Kinds {
		faults.Nodes[kind] = []string{"a", "b"}
	}
	require.NoError(t, w.Inject(faults))
	mustRun(t, w)
	return w
}

// logAndRotate syncs a file every 10 ms, and renames it every 500 ms. It exits if a call fails.
func logAndRotate(env core.Env) {
	disk := DiskOf(env)
	file, err := disk.Create("log")
	for i := 1; err == nil && env.Sleep(env.Context(), 10*time.Millisecond) == nil; i++ {
		if _, err = file.WriteAt([]byte("x"), int64(i)); err == nil {
			err = file.Sync()
		}
		if err == nil && i%50 == 0 {
			err = disk.Rename("log", "log")
		}
	}
	Exit(env, 5*time.Millisecond)
}

// countChoices returns how many choices of a hundred runs have each of the texts in their description.
func countChoices(t *testing.T, kind FaultKind, boot func(core.Env), texts ...string) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for seed := range uint64(100) {
		config := Config{Chooser: choice.NewSeeded(seed), Keep: trace.All}
		w := runFaulty(t, config, Faults{Kinds: []FaultKind{kind}}, boot)
		for _, c := range w.Choices() {
			for _, text := range texts {
				if strings.Contains(c.Text, text) {
					counts[text]++
				}
			}
		}
	}
	return counts
}

func TestCrashesAreAimedAtDiskCallsAndPreferRareCalls(t *testing.T) {
	need.Long(t)
	texts := []string{`just before "`, `just after "`, `" hangs for`, `"rename log`, `"sync log`}
	counts := countChoices(t, FaultCrash, logAndRotate, texts...)
	for _, text := range texts {
		require.Greater(t, counts[text], 10, text)
	}
	require.Greater(t, counts[`"rename log`], counts[`"sync log`]/4, "although it is 50 times as rare")
}

func TestCrashesAreAimedRightAfterSends(t *testing.T) {
	const text = `crashes just after "send to clock"`
	counts := countChoices(t, FaultCrash, func(env core.Env) {
		e, err := env.Listen("udp", ":1")
		require.NoError(t, err)
		keepSending(env, e, "clock:1")
	}, text)
	require.Greater(t, counts[text], 5)
}

// The nemesis draws a random time for each episode. Aiming then makes the episode begin earlier, at a send or a disk
// call of a node. The run named drawn has aiming switched off, for comparison.
func TestAimingKeepsTheDrawnEpisodesAndTheirBounds(t *testing.T) {
	need.Long(t)
	faults := Faults{Kinds: []FaultKind{FaultCrash, FaultPowerCut, FaultFailingDisk}, Intensity: 6}
	isAim := func(c choice.Choice) bool { return strings.HasSuffix(c.Stream.Label(), "/at") }
	moved := 0
	for seed := range uint64(60) {
		drawn := runFaulty(t, Config{Chooser: defaultsFor{choice.NewSeeded(seed), isAim}}, faults, logAndRotate)
		w := runFaulty(t, Config{Chooser: choice.NewSeeded(seed)}, faults, logAndRotate)
		kept := runFaulty(t, Config{Chooser: choice.NewSeeded(seed), Keep: trace.All}, faults, logAndRotate)
		require.Equal(t, w.Hash(), kept.Hash())
		require.LessOrEqual(t, w.FaultsEnd(), drawn.FaultsEnd())
		n, free := w.net.nemeses[0], map[FaultKind]time.Duration{}
		require.Len(t, n.begunEpisodes, len(n.episodes))
		for i, e := range n.episodes {
			original := drawn.net.nemeses[0].episodes[i]
			require.False(t, original.aimed)
			require.Equal(t, original.end-original.begin, e.end-e.begin)
			require.LessOrEqual(t, e.begin, original.begin)
			require.GreaterOrEqual(t, e.begin, max(free[e.kind], time.Second))
			free[e.kind] = e.end
			if e.begin < original.begin {
				moved++
			}
		}
		require.Zero(t, w.Node("clock").Incarnation())
	}
	require.Greater(t, moved, 200)
}

func TestNoAimedFaultFollowsEndFaults(t *testing.T) {
	for seed := range uint64(30) {
		var w *World
		begun := -1
		faults := Faults{Kinds: []FaultKind{FaultCrash, FaultFailingDisk}, Intensity: 20}
		runFaulty(t, Config{Chooser: choice.NewSeeded(seed)}, faults, func(e core.Env) {
			if w == nil {
				w = e.(*env).world
				w.After(2*time.Second, "end", func() { w.EndFaults(); begun = len(w.net.nemeses[0].begunEpisodes) })
			}
			logAndRotate(e)
		})
		require.Len(t, w.net.nemeses[0].begunEpisodes, begun)
	}
}

// The program wrongly assumes that data which it can read after a restart is durable. That bug shows only after a
// failed sync, a restart and a power cut, so the nemesis must produce this sequence.
func TestAFailedSyncIsFollowedByARestartAndAPowerCut(t *testing.T) {
	need.Long(t)
	for _, exits := range []bool{true, false} {
		losses := 0
		for seed := range uint64(40) {
			confirmed, lost := map[*Disk]int{}, false
			faults := Faults{Kinds: []FaultKind{FaultCrash, FaultFailingDisk}}
			runFaulty(t, Config{Chooser: choice.NewSeeded(seed)}, faults, func(env core.Env) {
				if err := appendSectors(env, confirmed, &lost); err != nil && exits {
					Exit(env, time.Millisecond)
				}
			})
			if lost {
				losses++
			}
		}
		require.GreaterOrEqual(t, losses, 2, "the process exits by itself: %v", exits)
	}
}

// appendSectors appends and syncs sectors until a call fails. confirmed has, for each disk, the number of bytes that
// the program believes to be durable. appendSectors sets lost if some of these bytes are missing.
func appendSectors(env core.Env, confirmed map[*Disk]int, lost *bool) error {
	disk := DiskOf(env)
	if disk.names.now["log"] == nil {
		disk.names.change(nameChange{to: "log", file: &inode{}})
		disk.names.store(1)
	}
	data := disk.names.now["log"].data.bytes()
	size := len(data)
	*lost = *lost || size < confirmed[disk] || slices.Contains(data[:confirmed[disk]], 0)
	file, err := disk.Open("log")
	for err == nil && !*lost && env.Sleep(env.Context(), 10*time.Millisecond) == nil {
		if _, err = file.WriteAt(slices.Repeat([]byte("x"), sectorSize), int64(size)); err == nil {
			err = file.Sync()
		}
		size += sectorSize
		if err == nil && !slices.Contains(data, 0) {
			confirmed[disk] = size
		}
	}
	return err
}

func TestAPowerCutTakesAllNamedNodesAndTheirUnsyncedWrites(t *testing.T) {
	w := NewWorld(Config{Chooser: choice.NewReplayer(map[string]int{
		"config nemesis/power cut/on 0": 1, "fault nemesis/power cut/episode 1": 1,
	}, nil)})
	var boots []string
	for _, name := range []string{"a", "b", "c"} {
		w.AddNode(name, func(env core.Env) {
			names, _ := DiskOf(env).Names()
			boots = append(boots, fmt.Sprint(name, names, w.Now() > 0))
			_, _ = DiskOf(env).Create("unsynced")
			if name == "b" && w.Now() == 0 {
				Exit(env, time.Hour)
			}
		})
	}
	require.NoError(t, w.Inject(Faults{Nodes: map[FaultKind][]string{FaultPowerCut: {"a", "b"}}}))
	mustRun(t, w)
	require.Equal(t, []string{"a[] false", "b[] false", "c[] false", "a[] true", "b[] true"}, boots)
	require.Equal(t, 1, w.FaultCounts()[FaultPowerCut].Biting) // one power cut has had an effect
}

func TestPowerCutsAreInjectedOnlyOnRequest(t *testing.T) {
	require.NotContains(t, EveryFault(), FaultPowerCut)
	require.NotContains(t, Faults{}.withDefaults(true).Kinds, FaultPowerCut)
	all := Faults{Kinds: append(EveryFault(), FaultPowerCut)}
	require.Equal(t, []FaultKind{FaultPowerCut}, all.withoutTargets([]string{"a", "b"}, false))
}

func TestANodeThatExitsBootsAgainWithItsUnsyncedWrites(t *testing.T) {
	for name, c := range map[string]struct {
		fault FaultKind
		boots []string
	}{
		"no fault":        {FaultPause, []string{"0s []", "1s [unsynced]"}},
		"crash meanwhile": {FaultCrash, []string{"0s []", "2s [unsynced]"}},
		"crash for good":  {FaultCrashForGood, []string{"0s []"}},
	} {
		w := NewWorld(Config{Stalls: Quiet()})
		var boots []string
		w.AddNode("a", func(env core.Env) {
			names, _ := DiskOf(env).Names()
			boots = append(boots, fmt.Sprint(w.Now(), names))
			if len(names) == 0 {
				_, _ = DiskOf(env).Create("unsynced")
				Exit(env, time.Second)
				t.Error("Exit has returned")
			}
		})
		n := &nemesis{world: w}
		w.net.nemeses = append(w.net.nemeses, n)
		w.After(time.Second/2, "fault", func() { n.begin(&episode{kind: c.fault, from: "a", end: 2 * time.Second}) })
		mustRun(t, w)
		require.Equal(t, c.boots, boots, name)
	}
}

func TestDiskCallsAreNamedWithoutNumbers(t *testing.T) {
	for what, want := range map[string]string{
		"write 80 bytes to wal-7 at 512": "write wal-",
		"write 1 bytes to a at b at 0":   "write a at b",
		"truncate up to date to 0":       "truncate up to date",
		"rename 1.new to 1":              "rename .new to ",
		"sync names":                     "sync names",
	} {
		require.Equal(t, want, diskCallName(what).String())
	}
}
