package nodes

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	_ "github.com/windtunnel/windtunnel/internal/dev/rapidseed"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/network"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodedisk"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// This file has the contract of both fault planners, the nemesis of package sim and injector.disturb: what searching,
// shrinking and replaying rely on. No process runs here, so the contract leaves out crashes, which end a process.

const (
	faultsLast       = 20 * time.Second       // for how long faults are injected
	snapshotInterval = 500 * time.Millisecond // the interval between two snapshots of the faults
)

// plannedFault is a fault that has begun.
type plannedFault struct {
	kind string
	at   time.Duration
}

// look is a snapshot of the faults that a cluster has at one moment.
type look struct {
	paused, cutOff bool
	skews          []time.Duration // the offsets of the wall clocks that are wrong
}

// plan is what a planner has done: the faults that it has begun, and snapshots of their effects.
type plan struct {
	faults []plannedFault
	during []look
	after  look // when the faults have ended
}

// planner injects some kinds of faults into three nodes for faultsLast.
type planner func(t require.TestingT, kinds []sim.FaultKind, chooser choice.Chooser) plan

func forEachPlanner(t *testing.T, test func(t *testing.T, run planner)) {
	t.Run("simulator", func(t *testing.T) { test(t, planInWorld) })
	t.Run("cluster", func(t *testing.T) {
		machines := machinesWithDisks(t, "a", "b", "c")
		test(t, func(t require.TestingT, kinds []sim.FaultKind, chooser choice.Chooser) plan {
			return planInCluster(t, idleCluster(Run{Chooser: chooser}, machines...), kinds)
		})
	})
}

// commonFaultKinds returns the kinds of faults that both planners have, except crashes.
func commonFaultKinds() []sim.FaultKind {
	return []sim.FaultKind{
		sim.FaultPartition, sim.FaultPause, sim.FaultWallSkew, sim.FaultFullDisk,
		sim.FaultCut, sim.FaultSlowLink, sim.FaultSlowDisk, sim.FaultFailingDisk,
	}
}

func machinesWithDisks(t *testing.T, names ...string) (machines []*node) {
	need.Linux(t)
	for _, name := range names {
		disk, err := nodedisk.New(t.TempDir(), name, nodedisk.Options{})
		require.NoError(t, err)
		t.Cleanup(disk.Close)
		machines = append(machines, &node{Endpoint: &network.Endpoint{Name: name}, disk: disk})
	}
	return machines
}

func planInCluster(t require.TestingT, c *rig, kinds []sim.FaultKind) (p plan) {
	var names []string
	for _, kind := range kinds {
		names = append(names, kind.String())
	}
	require.NoError(t, c.injector.disturb(names))
	for at := snapshotInterval; at < faultsLast; at += snapshotInterval {
		c.clock.After(at, func() { p.during = append(p.during, lookAtCluster(c)) })
	}
	c.clock.After(faultsLast, c.injector.endFaults)
	advance(c, faultsLast+time.Second)
	p.after = lookAtCluster(c)
	advance(c, time.Hour)
	require.NoError(t, c.outcome.err)
	for _, fault := range c.outcome.faults {
		p.faults = append(p.faults, plannedFault{fault.Kind, fault.At})
	}
	return p
}

func lookAtCluster(c *rig) (l look) {
	for _, n := range c.roster.servers() {
		l.paused = l.paused || n.Paused
		isCutOff := func(other *node) bool { return c.net.Separated(n.Endpoint, other.Endpoint) }
		l.cutOff = l.cutOff || slices.ContainsFunc(c.roster.nodes, isCutOff)
		if n.skew != 0 {
			l.skews = append(l.skews, time.Duration(n.skew))
		}
	}
	return l
}

func planInWorld(t require.TestingT, kinds []sim.FaultKind, chooser choice.Chooser) (p plan) {
	w := sim.NewWorld(sim.Config{
		Chooser: chooser, Stalls: sim.Quiet(), Keep: trace.All, Start: time.Unix(0, epoch), IgnoreDataRaces: true,
	})
	names, envs := []string{"a", "b", "c"}, map[string]core.Env{}
	faults := sim.Faults{Kinds: kinds, Until: faultsLast, Nodes: map[sim.FaultKind][]string{}}
	for _, name := range names {
		w.AddNode(name, func(env core.Env) {
			envs[name] = env
			_ = env.Sleep(env.Context(), core.Forever) // until the run ends
		})
	}
	for _, kind := range kinds {
		faults.Nodes[kind] = names
	}
	for i, name := range names { // the state of a World has only the links that are known
		require.NoError(t, w.SetLink(name, names[(i+1)%len(names)], sim.LinkConfig{}))
	}
	require.NoError(t, w.Inject(faults))
	for at := snapshotInterval; at < faultsLast; at += snapshotInterval {
		w.After(at, "look", func() { p.during = append(p.during, lookAtWorld(w, envs)) })
	}
	w.After(faultsLast+time.Second, "look", func() { p.after = lookAtWorld(w, envs) })
	require.Nil(t, w.Run())
	for _, e := range w.Trace() {
		if text, begins := strings.CutPrefix(e.Text, "begins: "); begins && e.Kind == trace.Fault {
			kind, _, _ := strings.Cut(text, ":")
			p.faults = append(p.faults, plannedFault{kind, e.At})
		}
	}
	return p
}

func lookAtWorld(w *sim.World, envs map[string]core.Env) (l look) {
	l.cutOff = strings.Contains(w.State(), "partitioned")
	for _, n := range w.Nodes() {
		l.paused = l.paused || n.Paused()
		env := envs[n.Name()]
		if env == nil { // it was paused before its boot
			continue
		}
		if skew := env.Wall().Sub(time.Unix(0, epoch)) - w.Now(); skew != 0 {
			l.skews = append(l.skews, skew)
		}
	}
	return l
}

func drawKinds(t *rapid.T) []sim.FaultKind {
	return rapid.SliceOfNDistinct(rapid.SampledFrom(commonFaultKinds()), 2, 4, rapid.ID).Draw(t, "kinds")
}

// Only the requested kinds of faults begin, only in the requested time, and all are over afterwards. The recorded
// choices give the same run, and the default choices give no fault.
func TestPlannerContractFaultsFollowFromChoicesAndEnd(t *testing.T) {
	forEachPlanner(t, func(t *testing.T, run planner) {
		require.Empty(t, run(t, commonFaultKinds(), choice.NewReplayer(nil, nil)).faults)
		rapid.Check(t, func(t *rapid.T) {
			kinds, recorder := drawKinds(t), choice.NewRecorder(choice.NewSeeded(rapid.Uint64().Draw(t, "seed")))
			p := run(t, kinds, recorder)
			for _, fault := range p.faults {
				isIt := func(k sim.FaultKind) bool { return k.String() == fault.kind }
				require.True(t, slices.ContainsFunc(kinds, isIt), fault.kind)
				require.LessOrEqual(t, fault.at, faultsLast)
			}
			require.Zero(t, p.after)
			require.Equal(t, p, run(t, kinds, choice.NewReplayer(recorder.Answers(), nil)))
		})
	})
}

// Shrinking resets one choice at a time to its default. That removes one episode or one kind, and moves no other fault.
func TestPlannerContractRemovingAFaultMovesNoOther(t *testing.T) {
	forEachPlanner(t, func(t *testing.T, run planner) {
		rapid.Check(t, func(t *rapid.T) {
			kinds, recorder := drawKinds(t), choice.NewRecorder(choice.NewSeeded(rapid.Uint64().Draw(t, "seed")))
			all := run(t, kinds, recorder).faults
			answers := recorder.Answers()
			switches := slices.DeleteFunc(slices.Sorted(maps.Keys(answers)), func(key string) bool {
				return !strings.Contains(key, "/episode ") && !strings.Contains(key, "/on ")
			})
			if len(switches) == 0 {
				require.Empty(t, all)
				return
			}
			key := rapid.SampledFrom(switches).Draw(t, "choice")
			delete(answers, key)
			left := run(t, kinds, choice.NewReplayer(answers, nil)).faults
			require.Subset(t, all, left)
			isOfKind := func(f plannedFault) bool { return strings.Contains(key, "/"+f.kind+"/") }
			if strings.Contains(key, "/on ") {
				require.ElementsMatch(t, slices.DeleteFunc(all, isOfKind), left)
			} else {
				require.LessOrEqual(t, len(all)-len(left), 1) // 0 if the episode's slot begins too late
			}
		})
	})
}

// As in swarm testing, each kind occurs in only some runs. Faults take effect, with the same strengths in both
// planners.
func TestPlannerContractASearchMeetsEveryKindAndStrength(t *testing.T) {
	const seeds = 60
	forEachPlanner(t, func(t *testing.T, run planner) {
		runs, skews, paused, cutOff := map[string]int{}, map[time.Duration]bool{}, false, false
		for seed := range uint64(seeds) {
			p := run(t, commonFaultKinds(), choice.NewSeeded(seed))
			kinds := map[string]bool{}
			for _, fault := range p.faults {
				kinds[fault.kind] = true
			}
			for kind := range kinds {
				runs[kind]++
			}
			for _, l := range p.during {
				paused, cutOff = paused || l.paused, cutOff || l.cutOff
				for _, skew := range l.skews {
					skews[skew] = true
				}
			}
		}
		for _, kind := range commonFaultKinds() {
			require.InDelta(t, seeds/2, runs[kind.String()], seeds/4, "runs with %v", kind)
		}
		require.True(t, paused && cutOff)
		for _, skew := range clockSkews {
			require.True(t, skews[skew] || skews[-skew], "no clock is wrong by %v", skew)
		}
	})
}
