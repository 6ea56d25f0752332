package scenarios

import (
	"context"
	"maps"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// aRound is the duration of a round, the sequence of jobs and faults that these tests repeat. Everything that starts in
// a round has ended, and is forgotten, by its end.
const aRound = time.Minute

// hour is a cluster on which jobs of all kinds run, round after round, while nodes and clients leave and return.
// Every round is the same.
type hour struct {
	rounds int
	after  func(s *Stage, round int) // called after each round
}

func (h hour) scenario() *Scenario {
	return &Scenario{
		ID: "hour", Family: "endurance",
		Line: "jobs run for an hour while nodes and clients leave and return: nothing is kept of what has ended",
		Shape: Shape{
			Datacenters: 2, Workers: 3, Clients: 2, Cores: 2, Manager: shortTimeouts, Worker: shortMemory,
			Script: load.Script{Latency: 5 * time.Millisecond, Tail: 30 * time.Millisecond, Failed: 300},
		},
		Body: func(s *Stage) {
			s.Host.Boot("visitor", func(env core.Env) { s.visit(env) })
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					for round := range h.rounds {
						if i == 0 {
							s.disturbedRound(env, c, round)
						} else {
							s.busyRound(env, c, round)
						}
						s.waitForJobCleanup(env)
						s.sleep(env, time.Duration(round+1)*aRound-s.World.Now())
						if i == 0 && h.after != nil {
							h.after(s, round+1)
						}
					}
				})
			}
		},
	}
}

// shortMemory makes workers forget their ended attempts within a round.
func shortMemory(s *Stage, c *worker.Config) {
	shortWorkerTimeouts(s, c)
	c.Remember = aRound
}

// disturbedRound runs jobs while workers and a manager crash or shut down and restart, and a client that follows
// a job crashes.
func (s *Stage) disturbedRound(env core.Env, c *client.Client, round int) {
	name := "r" + oneBased(round)
	for _, way := range []struct {
		node string
		end  func(*sim.Node)
	}{
		{topo.Worker(0, 0), (*sim.Node).Crash}, {topo.Manager(1), (*sim.Node).Crash},
		{topo.Worker(1, 1), (*sim.Node).Stop}, {"visitor", (*sim.Node).Crash},
	} {
		// Tell the invariants that nodes are down on purpose until then.
		s.audit.Disturbed = s.World.Now() + 10*time.Second
		group := core.NewGroup(env, env.Context())
		group.Go("disturb/"+way.node, func(context.Context) error {
			s.sleep(env, 1500*time.Millisecond)
			way.end(s.World.Node(way.node))
			s.sleep(env, 3*time.Second)
			s.World.Node(way.node).Restart()
			return nil
		})
		s.runAndClose(env, c, 0,
			s.chainJob(name+"-chain-"+way.node, 2), s.job(name+"-"+way.node, 30, 4*time.Second))
		_ = group.Wait()
	}
}

// busyRound runs a job with dependencies that is cancelled, and then more jobs than fit at once.
func (s *Stage) busyRound(env core.Env, c *client.Client, round int) {
	name := "r" + oneBased(round)
	s.runAndClose(env, c, 2*time.Second, s.diamondJob(name+"-cancelled"))
	var specs []protocol.JobSpec
	for n := range 4 {
		spec := s.job(name+"-busy-"+oneBased(n), 20, time.Second)
		spec.Priority, spec.LostWorkers = uint32(n), protocol.LostPolicy(n%3)
		spec.Deadline = 40 * time.Second
		specs = append(specs, spec)
	}
	s.runAndClose(env, c, 0, specs...)
}

// runAndClose runs jobs at the same time, cancels them after cancelAfter unless that is 0, and closes their
// sessions when they have ended.
func (s *Stage) runAndClose(
	env core.Env, c *client.Client, cancelAfter time.Duration, specs ...protocol.JobSpec,
) {
	group := core.NewGroup(env, env.Context())
	for _, spec := range specs {
		group.Go("play/"+spec.Name, func(context.Context) error {
			session := s.mustSubmit(env, c, spec)
			defer session.Close()
			if cancelAfter > 0 {
				s.sleep(env, cancelAfter)
				s.cancelAndWait(env, c, session.Job())
			}
			s.await(env, session, maxJobWait)
			return nil
		})
	}
	_ = group.Wait()
}

// visit is the program of the node "visitor", a client that crashes in each round. It submits a job and follows it to
// its end, unless the node crashes before.
func (s *Stage) visit(env core.Env) {
	c, err := s.cluster.NewClient(env, "visitor", 0)
	if err != nil {
		s.Run.Errorf("visitor: %v", err)
		return
	}
	s.waitForRegistration(env)
	spec := s.job("visit-"+s.World.Now().String(), 10, 2*time.Second)
	if session, err := s.submit(env, c, spec); err == nil {
		s.awaitAny(env, session)
		session.Close()
	}
	_ = env.Sleep(env.Context(), core.Forever)
}

// An hour of jobs leaves nothing behind, and all other invariants hold, too.
func TestAnHourLeavesNoResidue(t *testing.T) {
	t.Parallel()
	rounds := need.AtFull(need.Of(2, 6), 60) // 2 rounds in a quick test run, 6 in a long one, 60 in a full one
	outcome := check.Execute(check.Settings{Name: "hour", Chooser: choice.NewSeeded(1)},
		hour{rounds: rounds}.scenario().Play)
	require.Nil(t, outcome.Failure)
	require.GreaterOrEqual(t, outcome.Virtual, time.Duration(rounds)*aRound)
	var reached []string
	for _, c := range outcome.Reached {
		reached = append(reached, c.Name)
	}
	for _, state := range []string{
		"a job was COMPLETED", "a job was CANCELLED", "a job was QUEUED", "a successor was opened",
		"a manager adopted a job", "a node left in order",
	} {
		require.Contains(t, reached, state)
	}
}

// playAlone runs the hour without invariants, since the memory that they use grows with the run.
func (h hour) playAlone(r *check.Run) {
	sc := h.scenario()
	s := newSimulatedStage(r, sc, r.World(sim.Config{UnwindCrashed: true}))
	s.configure()
	s.audit.Forget()
	s.cluster.Boot()
	sc.Body(s)
	_ = s.World.Run()
}

// After an hour no role keeps more than after ten minutes, and the heap has grown by no more than the task names
// that the simulator keeps.
func TestAnHourLeavesMemoryFlat(t *testing.T) {
	need.Long(t)
	const first, last = 10, 60
	var prints []footprint // by round
	alone := hour{rounds: last, after: func(s *Stage, _ int) {
		s.audit.Forget()
		prints = append(prints, footprintOf(s))
	}}
	outcome := check.Execute(check.Settings{Name: "hour", Chooser: choice.NewSeeded(1)}, alone.playAlone)
	require.Nil(t, outcome.Failure)
	early, late := floorOf(prints[first-3:first]), floorOf(prints[last-3:last])
	t.Logf("after %d minutes: %+v", first, early)
	t.Logf("after %d minutes: %+v", last, late)
	require.Len(t, early.kept, 12, "every node")
	for node, before := range early.kept {
		require.LessOrEqual(t, late.kept[node], before+mayRemember, "what %s keeps", node)
	}
	require.Less(t, late.heap, early.heap+uint64(last-first)*namesOfARound, "bytes in use")
}

const (
	mayRemember = 64 // maximum number of replaced processes that a manager remembers
	// namesOfARound is the size in bytes of the names of all tasks of a round, which the simulator keeps. A single
	// leaked job takes at least as much.
	namesOfARound = 32 << 10
)

// footprint is the memory in use.
type footprint struct {
	heap uint64         // bytes in use
	kept map[string]int // number of elements reachable from a node's role, by node
}

func footprintOf(s *Stage) footprint {
	f := footprint{kept: map[string]int{}}
	for node, r := range s.cluster.Roles() {
		f.kept[node] = elements(reflect.ValueOf(r), map[unsafe.Pointer]bool{})
	}
	var memory runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&memory)
	f.heap = memory.HeapAlloc
	return f
}

// floorOf returns the minimum of each figure over some footprints. A round may end just before a role forgets a job,
// which raises one footprint, but a leak raises all of them.
func floorOf(prints []footprint) footprint {
	floor := footprint{heap: prints[0].heap, kept: maps.Clone(prints[0].kept)}
	for _, f := range prints[1:] {
		floor.heap = min(floor.heap, f.heap)
		for node, n := range f.kept {
			floor.kept[node] = min(floor.kept[node], n)
		}
	}
	return floor
}

// elements counts the elements of all maps and slices that are reachable from v through types of core.
func elements(v reflect.Value, seen map[unsafe.Pointer]bool) (n int) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() || seen[v.UnsafePointer()] {
			return 0
		}
		seen[v.UnsafePointer()] = true
		return elements(v.Elem(), seen)
	case reflect.Interface:
		return elements(v.Elem(), seen)
	case reflect.Struct:
		if !strings.HasPrefix(v.Type().PkgPath(), "github.com/windtunnel/windtunnel/core") {
			return 0
		}
		for i := range v.NumField() {
			n += elements(v.Field(i), seen)
		}
	case reflect.Map:
		for entries := v.MapRange(); entries.Next(); {
			n += 1 + elements(entries.Value(), seen)
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			n += 1 + elements(v.Index(i), seen)
		}
	}
	return n
}
