package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// endsWhenReplaced is the maximum time until a process learns that another process has its name, and ends: a heartbeat,
// a few calls without a response, and its shutdown.
const endsWhenReplaced = 15 * time.Second

// otherManager is the node of a manager that a script starts beside the first one.
const otherManager = "m-other"

// knowsOtherManager gives a worker the address of the second manager too, because either manager may lead in the end.
func knowsOtherManager(s *Stage, c *worker.Config) {
	c.Standbys = []core.Address{core.Address(s.Host.Address(otherManager))}
}

// sameName starts a worker or a manager a second time while nothing runs. Both processes use the same name, like two
// processes with one configuration: a response that is addressed by name would reach only one of them.
func sameName() *Scenario {
	shape := shortTimeoutShape(2, 2)
	shape.Worker = chainWorker(shortWorkerTimeouts, knowsOtherManager)
	return &Scenario{
		ID: "same-name-idle", Family: "fencing and zombies",
		Line: "a second worker or manager registers under a name in use while no job runs: " +
			"the earlier worker is notified and ends, and the newer manager stands by",
		Shape:      shape,
		Faults:     []sim.FaultKind{sim.FaultCut, sim.FaultHold},
		FaultsFrom: 2 * time.Second, FaultsUntil: 5 * time.Second,
		Invariants: []string{invariant.Liveness, invariant.Capacity},
		Sometimes:  []string{"an earlier worker ended", "a manager stood by", "a job was COMPLETED"},
		Body: func(s *Stage) {
			earlier, newer := topo.Worker(0, 0), "w-other"
			ofWorker := check.Draw(s.Run, "a worker is started twice", true, false)
			if !ofWorker {
				earlier, newer = topo.Manager(0), otherManager
			}
			registered := !ofWorker // either manager may be the first
			s.watch(func(o check.Observation) {
				f, ok := o.Event.(fact.Heartbeat)
				registered = registered || ok && f.Answered && o.Node == earlier
			})
			s.Client(0, func(env core.Env, c *client.Client) {
				s.sleep(env, time.Second)
				for !registered { // the earlier worker's first calls may have failed
					s.sleep(env, 50*time.Millisecond)
				}
				s.sleep(env, check.Draw(s.Run, "the other boots after", time.Second, 10*time.Millisecond))
				s.Host.Boot(newer, func(env core.Env) {
					if ofWorker {
						s.cluster.RunWorker(env, 0, newer, earlier)
					} else {
						s.cluster.RunManager(env, 0, newer)
					}
				})
				s.World.SetPeerName(s.World.Node(newer), earlier)
				s.sleep(env, 4*time.Second+endsWhenReplaced)
				switch {
				case !ofWorker:
					if !s.World.Node(earlier).HasTasks() || !s.World.Node(newer).HasTasks() {
						s.Run.Errorf("one of two managers has ended")
					}
				case s.World.Node(earlier).HasTasks():
					s.Run.Errorf("%s runs %v after another process of its name has registered",
						earlier, endsWhenReplaced)
				case !s.World.Node(newer).HasTasks():
					s.Run.Errorf("%s has ended, and it is the newer one", newer)
				default:
					s.Run.Reached("an earlier worker ended")
				}
				s.mustComplete(env, c, []protocol.JobSpec{s.job("j", 20, time.Second)})
				s.waitForJobCleanup(env)
			})
		},
	}
}
