package scenarios

import (
	"errors"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/scenarios/internal/settle"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// keySettled is the key of a failure in which the cluster does not return to the state that it would have without
// faults.
const keySettled = "settled"

// endBySettling adds the last phase to a simulated run. After the scenario's workload, the faults stop, the cluster
// must settle (finish its recovery and all pending work), and a probe job must complete. All invariants stay on.
func (s *Stage) endBySettling() {
	cluster := settle.Watch(s.World, &s.audit.Shape)
	s.World.AfterWorkload(func() {
		s.endFaults()
		s.Host.Boot(topo.Prober, nil)
		s.Host.Workload(topo.Prober, "probe", func(env core.Env) {
			s.settle(env, cluster)
			s.probe(env)
			if s.afterProbe != nil {
				s.afterProbe(env)
			}
		})
	})
}

// restartGateAndAsk restarts the leading gate after the other faults, and asks for the status of jobs that have ended.
// So a gate restores the fields that a job gets only late, and the reference model checks what the gate then says.
func (s *Stage) restartGateAndAsk(env core.Env, c *client.Client, jobs ...string) {
	s.sleep(env, max(s.audit.Disturbed, s.World.FaultsEnd(), s.World.Now())-s.World.Now())
	(&aimer{stage: s}).inject(aimedFault{kind: gateRestart}, place{})
	for _, job := range jobs {
		_, _ = s.audit.Status(env, c, job)
	}
}

// drawLedger gives the gate a ledger and a long retention in some simulated runs. See mayRestartGate.
func (s *Stage) drawLedger() {
	if s.World != nil && check.Draw(s.Run, "the gate has a ledger", false, false, true) {
		s.Shape.Disk = &memory.Faults{Latency: time.Millisecond}
		s.Shape.Gate = chainGate(s.Shape.Gate, func(c *gate.Config) { c.Retention = 20 * time.Second })
	}
}

// mayRestartGate restarts a gate that has a ledger.
func (s *Stage) mayRestartGate(env core.Env, c *client.Client) {
	if s.Shape.Disk != nil {
		s.restartGateAndAsk(env, c)
	}
}

// endFaults ends the faults of the World and of the scenario's script.
func (s *Stage) endFaults() {
	s.audit.Settling = true
	s.World.EndFaults()
	if s.cluster.Disk != nil {
		s.audit.Disk.Faults, s.cluster.Disk = memory.Faults{}, &memory.Faults{}
	}
	if slices.ContainsFunc(s.Shape.Engines, func(e Engine) bool { return e.Script.HangAt > 0 }) {
		for _, name := range s.audit.Shape.WorkerNames() { // An engine that hangs ends only with its process.
			s.World.Node(name).Crash()
		}
	}
}

// watch calls observe for each observation of the World, until the scenario is over and the cluster begins to settle.
func (s *Stage) watch(observe func(sim.Observation)) {
	s.World.Observe(func(o sim.Observation) {
		if !s.audit.Settling {
			observe(o)
		}
	})
}

// settle starts the servers that are down, and waits until nothing is pending.
func (s *Stage) settle(env core.Env, cluster *settle.Cluster) {
	began := s.World.Now()
	for {
		for _, name := range s.audit.Shape.Servers() {
			if node := s.World.Node(name); !node.HasTasks() {
				node.Restart()
				s.audit.Disturbed = max(s.audit.Disturbed, s.World.Now())
			}
		}
		s.sleep(env, 250*time.Millisecond)
		pending := cluster.Pending(max(began, s.World.FaultsEnd(), s.audit.Disturbed))
		if pending == "" {
			return
		}
		if s.World.Now() > began+maxJobWait {
			s.Run.Unreachable(keySettled, "%v after the end of the faults, %s", maxJobWait, pending)
			return
		}
	}
}

// maxProbedWorkers keeps the probe of a large datacenter from overloading a manager whose queues are short.
const maxProbedWorkers = 8

// probe runs a short job on all cores, which must complete as on a new cluster.
func (s *Stage) probe(env core.Env) {
	ofScenario := s.cluster.Client
	// The timeouts of a scenario's clients may be too short for any job, so only two of their settings are copied: how
	// long a client waits for a push before it resubscribes, and its longest wait before a retry.
	s.cluster.Client = func(c *client.Config) {
		theirs := *c
		ofScenario(&theirs)
		c.Silence, c.RetryMost = theirs.Silence, theirs.RetryMost
	}
	c, err := s.cluster.NewClient(env, topo.Prober, 0)
	if err != nil {
		s.Run.Fatalf("%s: %v", topo.Prober, err)
	}
	spec := s.job("probe", 16, time.Second/4)
	spec.Workflows[0].Cores = s.Shape.Cores * uint32(min(s.Shape.Workers, maxProbedWorkers))
	session, err := s.submit(env, c, spec)
	// Ended jobs fill the gate's job limit until they expire.
	if errors.Is(err, rpc.Busy) && s.audit.Gate.Jobs < gate.DefaultConfig().Jobs {
		s.sleep(env, s.audit.Gate.Retention)
		session, err = s.submit(env, c, spec)
	}
	if err != nil {
		s.Run.Unreachable(keySettled, "the probe job is refused: %v", err)
		return
	}
	result, _ := s.await(env, session, maxJobWait)
	if result.State != protocol.JobCompleted || len(result.Lost) > 0 {
		s.Run.Unreachable(keyAsNew, "job %s began after all faults, and is %v with %d lost attempts: %s", session.Job(),
			result.State, len(result.Lost), result.Message)
	}
	s.sleep(env, time.Second/2) // lets the session's callbacks run
}

// zeroAfterFaults wraps a manager's Config.ExtraFill so that it returns 0 once the faults have ended. That function
// reports how full an external resource is, which adds to the manager's backpressure.
func (s *Stage) zeroAfterFaults(fill func() float64) func() float64 {
	if fill == nil {
		return nil
	}
	return func() float64 {
		if s.audit.Settling {
			return 0
		}
		return fill()
	}
}
