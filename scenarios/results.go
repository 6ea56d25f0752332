package scenarios

import (
	"bytes"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// results returns the scenarios in which the results of datacenters are duplicated or late when the gate aggregates
// them.
func results() []*Scenario { return []*Scenario{resultsTwice(), lateDatacenter()} }

// resultsTwice finds the known bugs F8-* (see testdata/mutants). Results are delayed, or their replies are lost with
// their connections, so that managers resend them. An extra node, the forger, repeats what managers sent, unchanged or
// with another worker's name in it, before or after the original.
func resultsTwice() *Scenario {
	return &Scenario{
		ID: "results-twice", Family: "results",
		Line: "results are resent, duplicated, and contradicted under the same number: " +
			"one of them counts, and the others are reported",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 1, Cores: 4,
			Manager: func(_ *Stage, _ int, c *manager.Config) { c.CallTimeout = 300 * time.Millisecond },
		},
		Faults:     []sim.FaultKind{sim.FaultCut, sim.FaultReset, sim.FaultHold, sim.FaultSlowLink},
		FaultsFrom: 500 * time.Millisecond, FaultsUntil: 4500 * time.Millisecond,
		Aim:           controlPlane(2), // aims the faults at the gate and at both managers
		allFaultKinds: true,
		needsDetails:  fullPace, // no run may save time with longer windows, a lower rate or slower heartbeats
		Invariants:    []string{invariant.Duplicates, invariant.AggregateOnce, invariant.Conservation},
		Sometimes: []string{
			"a result was sent twice", "a result was duplicated on its way", "two results conflicted",
		},
		Vary: (*Stage).drawLedger,
		Body: func(s *Stage) {
			s.bootForger()
			s.delayFirstResult(check.Draw(s.Run, "the first result is delayed by", 0, 0, 0, 350*time.Millisecond))
			s.Client(0, func(env core.Env, c *client.Client) {
				lasts := fullOrReduced(s, time.Second, 500*time.Millisecond)
				for n := range 2 {
					one := s.job("j-1-"+oneBased(n), 30, lasts)
					other := s.job("j-2-"+oneBased(n), 20, lasts*3/2)
					s.runTogether(env, c, []protocol.JobSpec{one, other})
				}
				s.mayRestartGate(env, c)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// delayFirstResult delays the first result that a manager sends. After its CallTimeout, the manager sends it again.
func (s *Stage) delayFirstResult(delay time.Duration) {
	s.World.AddRule("delay a result", func(p sim.Packet) sim.Verdict {
		if delay == 0 || !isResult(p) {
			return sim.NextRule()
		}
		defer func() { delay = 0 }()
		return sim.DeliverAfter(delay)
	})
}

// isResult reports whether a packet is a manager's result on its way to the gate.
func isResult(p sim.Packet) bool {
	return p.Link.To == topo.Gate && p.Link.From != "forger" && bytes.Contains(p.Body, []byte(protocol.MethodResult))
}

// bootForger boots a node that copies managers' results and sends the copies to the gate.
func (s *Stage) bootForger() {
	var copied [][]byte
	s.World.AddRule("copy results", func(p sim.Packet) sim.Verdict {
		if isResult(p) {
			copied = append(copied, bytes.Clone(p.Body))
		}
		return sim.NextRule()
	})
	repeats := check.Draw(s.Run, "the forger repeats results", false, true)
	contradicts := check.Draw(s.Run, "the forger contradicts results", false, true)
	s.Host.Boot("forger", func(env core.Env) {
		endpoint, err := env.Listen("tcp", s.Host.Address("forger"))
		if err != nil {
			s.Run.Errorf("forger: %v", err)
			return
		}
		for env.Context().Err() == nil {
			s.sleep(env, time.Duration(env.Rand().Int64N(int64(20*time.Millisecond))))
			for _, body := range copied {
				if repeats {
					s.forge(env, endpoint, body)
				}
				if contradicts {
					s.forge(env, endpoint, bytes.ReplaceAll(body, []byte("w-a1"), []byte("w-z1")))
				}
			}
			copied = nil
		}
	})
}

func (s *Stage) forge(env core.Env, endpoint core.Endpoint, body []byte) {
	s.sleep(env, time.Duration(env.Rand().Int64N(int64(2*time.Millisecond))))
	to := core.Address(s.Host.Address(topo.Gate))
	_ = endpoint.Send(env.Context(), to, core.Message{Class: core.High, Body: body})
}

// lateDatacenter finds the known bugs F9-* (see testdata/mutants). Datacenter b is isolated, paused or slowed around
// the time at which its load ends, for about as long as the gate waits for it: its result arrives before, during or
// after the aggregation.
func lateDatacenter() *Scenario {
	return &Scenario{
		ID: "late-datacenter", Family: "results",
		Line: "a datacenter's result arrives before, during or after the aggregation, " +
			"which the result wait or the deadline ends: it counts exactly once",
		Shape: Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 4},
		Faults: []sim.FaultKind{
			sim.FaultPartitionPartial, sim.FaultPause, sim.FaultHold, sim.FaultSlowCPU, sim.FaultSlowLink,
		},
		FaultsFrom: 1200 * time.Millisecond, FaultsUntil: 5 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Manager(1))
			f.Intensity = 2
		},
		allFaultKinds: true,
		needsDetails:  fullPace,
		Invariants: []string{
			invariant.AggregateOnce, invariant.Conservation, invariant.LateEntries, invariant.TerminalState,
		},
		Sometimes: []string{
			"a result came after the end", "an aggregate was revised", "an entry was applied after the end",
			"a job was PARTIAL", "a job was COMPLETED",
		},
		Body: func(s *Stage) {
			wait := check.Draw(s.Run, "result wait", time.Second, 300*time.Millisecond, 50*time.Millisecond)
			deadline := check.Draw(s.Run, "deadline", 20*time.Second, 20*time.Second, 2600*time.Millisecond)
			if check.Draw(s.Run, "the result overtakes a worker's entries", false, true) {
				s.delayEntries(topo.Worker(1, 0), 100*time.Millisecond)
			}
			s.Client(0, func(env core.Env, c *client.Client) {
				specs := []protocol.JobSpec{
					s.job("j-1", 30, 1500*time.Millisecond), s.job("j-2", 30, 2*time.Second),
				}
				for i := range specs {
					specs[i].ResultWait, specs[i].Deadline = wait, deadline
				}
				s.runTogether(env, c, specs)
				s.waitForJobCleanup(env)
			})
		},
	}
}

// delayEntries delays the entries that a worker reports, but none of its other messages.
func (s *Stage) delayEntries(worker string, delay time.Duration) {
	s.World.AddRule("delay entries", func(p sim.Packet) sim.Verdict {
		if p.Link.From == worker && bytes.Contains(p.Body, []byte(protocol.MethodReport)) {
			return sim.DeliverAfter(delay)
		}
		return sim.NextRule()
	})
}
