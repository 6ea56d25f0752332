package scenarios

import (
	"bytes"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

const deliveryFamily = "duplicate and late acknowledgements"

// entryDelivery returns the scenarios of entries on their way from workers to the gate, and of marks on their way
// back.
func entryDelivery() []*Scenario {
	return []*Scenario{marksLost(), lastWindowRaces(), nameTakenWhileCutOff()}
}

// shortResend makes workers soon resend what is not marked durable.
func shortResend(_ *Stage, c *worker.Config) { c.Resend = 150 * time.Millisecond }

// onWorkerLinks aims every fault at some workers and the links that end there.
func onWorkerLinks(f *sim.Faults) {
	targetNodes(f, topo.Worker(0, 0), topo.Worker(0, 1), topo.Worker(1, 0))
}

// inSmallWindows returns a job whose windows are small, so that many entries are in transit.
func (s *Stage) inSmallWindows(name string, duration time.Duration) protocol.JobSpec {
	spec := s.job(name, 40, duration)
	spec.Windows = smallWindows()
	spec.Windows.Size = sized(s, spec.Windows.Size, 125*time.Millisecond)
	return spec
}

// marksLost drops acknowledgements after the merge: the entry arrives again, and must be recognized.
func marksLost() *Scenario {
	return &Scenario{
		ID: "marks-lost", Family: deliveryFamily,
		Line: "marks for merged entries are lost, and their connections break: " +
			"the workers resend the entries, and none is counted twice",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 2, Worker: shortResend},
		Faults:     []sim.FaultKind{sim.FaultHold, sim.FaultSlowLink},
		FaultsFrom: 600 * time.Millisecond, FaultsUntil: 4 * time.Second,
		Aim:        onWorkerLinks,
		Invariants: []string{invariant.Once, invariant.Conservation, invariant.Quantiles, invariant.Liveness},
		Sometimes:  []string{"an entry came twice", "a mark was lost", "a job was COMPLETED"},
		Body: func(s *Stage) {
			every := check.Draw(s.Run, "of so many marks one is lost", 3, 2, 7)
			seen := 0
			s.World.AddRule("lose marks", func(p sim.Packet) sim.Verdict {
				marks := bytes.Contains(p.Body, []byte(protocol.MethodWorkerMarks))
				if !marks || s.World.Now() > 4*time.Second {
					return sim.NextRule()
				}
				seen++
				if seen%every != 0 {
					return sim.NextRule()
				}
				s.Run.Reached("a mark was lost")
				return sim.DropPacket()
			})
			s.Client(0, func(env core.Env, c *client.Client) {
				s.runTogether(env, c, []protocol.JobSpec{
					s.inSmallWindows("j-1", 2*time.Second), s.inSmallWindows("j-2", 3*time.Second),
				})
				s.waitForRemoval(env)
			})
		},
	}
}

// lastWindowRaces lets four messages overtake each other: the last entries, the report that an attempt has ended,
// its datacenter's result, and the job's end.
func lastWindowRaces() *Scenario {
	return &Scenario{
		ID: "last-window-races", Family: deliveryFamily,
		Line: "the last entries of an attempt and the notice of its end overtake each other: " +
			"no result is complete before all its entries are counted",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 2, Cores: 4, Worker: shortResend},
		Faults:     []sim.FaultKind{sim.FaultSlowLink, sim.FaultHold, sim.FaultSlowCPU, sim.FaultReset},
		FaultsFrom: 600 * time.Millisecond, FaultsUntil: 6 * time.Second,
		Aim:        func(f *sim.Faults) { f.Intensity = 6 },
		Invariants: []string{invariant.AggregateOnce, invariant.Conservation, invariant.Once, invariant.OneOutcome},
		Sometimes:  []string{"a result came before its last entries", "a job was COMPLETED"},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					for n := range 4 {
						spec := s.inSmallWindows("j-"+number(i)+"-"+number(n), 500*time.Millisecond)
						spec.ResultWait = check.Draw(s.Run, spec.Name+" waits", 10*time.Second, time.Second)
						s.runTogether(env, c, []protocol.JobSpec{spec})
					}
					s.waitForRemoval(env)
				})
			}
		},
	}
}

// nameTakenWhileCutOff has two sessions under one worker's name; the older worker does not know of the newer one.
func nameTakenWhileCutOff() *Scenario {
	return &Scenario{
		ID: "name-taken-while-cut-off", Family: "fencing and zombies",
		Line: "a worker is cut off, and another process takes its name: " +
			"what the older one sends later counts for its own attempt, or is refused",
		Shape: shortTimeoutShape(2, 2),
		Faults: []sim.FaultKind{
			sim.FaultPartitionPartial, sim.FaultPartitionOneWay, sim.FaultHold, sim.FaultPause,
		},
		FaultsFrom: time.Second, FaultsUntil: 7 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Worker(0, 0))
			f.Intensity = 2
		},
		Invariants: []string{invariant.NoStrayLoad, invariant.Conservation, invariant.Once, invariant.Capacity},
		Sometimes: []string{
			"a worker was displaced", "refused load was counted", "a successor was opened",
			"a job was COMPLETED",
		},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				session, err := s.submit(env, c, s.job("j", 20, 8*time.Second))
				if err != nil {
					return
				}
				s.sleep(env, check.Draw(s.Run, "the other boots after", 2*time.Second, time.Second,
					3*time.Second))
				s.Host.Boot("w-other", func(env core.Env) {
					s.cluster.RunWorker(env, 0, "w-other", topo.Worker(0, 0))
				})
				s.await(env, session, longEnough)
				s.waitForRest(env, 3*time.Second+removalWait)
			})
		},
	}
}
