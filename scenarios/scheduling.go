package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim/check"
)

const priorityFamily = "priority and fairness"

// scheduling returns the scenarios of jobs that compete for the same cores or the same target.
//
// A scenario's Line describes it, and Sometimes lists the coverage states that some run must reach. InWorld says that
// it runs only in the simulator, and Usual that it takes no rare branches. A start is a set of workflows that wait in
// the gate's queue and begin together.
func scheduling() []*Scenario {
	return []*Scenario{
		priorities(), targetLock(), lateWorker(), lateWorkerThenDependent(),
		waitsWithASplit(), waitsAMoment(),
	}
}

func priorities() *Scenario {
	return &Scenario{
		ID: "priorities", Family: priorityFamily,
		Line: "jobs of higher priority start before jobs that were submitted earlier, " +
			"but never overtake one that has begun to start",
		Shape: Shape{Datacenters: 2, Workers: 1, Clients: 3, Cores: 2},
		Invariants: []string{
			invariant.InTurn, invariant.AsSubmitted, invariant.Capacity, invariant.Conservation, invariant.Liveness,
		},
		Sometimes: []string{
			"a start waited for its turn", "a start overtook an earlier one", "a job was COMPLETED",
		},
		Body: threeJobsEach(func(s *Stage, spec *protocol.JobSpec) {
			spec.Workflows[0].Cores, spec.Priority = 2, check.Draw(s.Run, spec.Name+" priority", uint32(0), 1, 9)
		}),
	}
}

// threeJobsEach returns a body in which every client submits three short jobs together.
func threeJobsEach(change func(*Stage, *protocol.JobSpec)) func(*Stage) {
	return func(s *Stage) {
		for i := range s.Shape.Clients {
			s.Client(i, func(env core.Env, c *client.Client) {
				specs := make([]protocol.JobSpec, 3)
				for n := range specs {
					specs[n] = s.job("j-"+oneBased(i)+"-"+oneBased(n), 20, time.Second)
					specs[n].Deadline = time.Minute
					change(s, &specs[n])
				}
				s.runTogether(env, c, specs)
				s.waitForJobCleanup(env)
			})
		}
	}
}

func targetLock() *Scenario {
	return &Scenario{
		ID: "one-target", Family: priorityFamily,
		Line:       "jobs send load to the same target at the same time only if all of them allow it",
		Shape:      Shape{Datacenters: 2, Workers: 2, Clients: 2, Cores: 4},
		Invariants: []string{invariant.InTurn, invariant.NoStrayLoad, invariant.Conservation, invariant.Liveness},
		Sometimes:  []string{"a start waited for its target", "a target was shared", "a job was COMPLETED"},
		Body: threeJobsEach(func(s *Stage, spec *protocol.JobSpec) {
			spec.ShareTarget = check.Draw(s.Run, spec.Name+" shares", true, false)
		}),
	}
}

// lateWorker boots a worker after the jobs that need it were submitted.
func lateWorker() *Scenario {
	return &Scenario{
		ID: "late-worker", Family: "capacity and core allocation",
		Line: "a job needs more cores than there are: " +
			"it waits until another worker joins, and then runs on that worker, too",
		Shape:      Shape{Datacenters: 1, Workers: 1, Clients: 1, Cores: 2},
		Invariants: []string{invariant.Capacity, invariant.InTurn, invariant.Conservation, invariant.Liveness},
		Sometimes:  []string{"a start waited for its place", "a late worker ran load", "a job was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				large := s.job("large", 20, 2*time.Second)
				large.Workflows[0].Cores = 4
				sessions, err := s.submit(env, c, large)
				if err != nil {
					return
				}
				s.runTogether(env, c, []protocol.JobSpec{s.job("small", 20, time.Second)})
				s.bootLateWorker()
				s.await(env, sessions, maxJobWait)
				if s.audit.Ran(lateWorkerName) {
					s.Run.Reached("a late worker ran load")
				}
				s.waitForJobCleanup(env)
			})
		},
	}
}

func lateWorkerThenDependent() *Scenario {
	return &Scenario{
		ID: "late-worker-then-dependent", Family: "capacity and core allocation", InWorld: true, Usual: true,
		Line:       "a job waits for a worker to join: that time does not count against its later workflows",
		Shape:      Shape{Datacenters: 1, Workers: 1, Clients: 1, Cores: 1},
		Invariants: []string{invariant.Liveness},
		Sometimes:  []string{"a start waited for its place", "a dependent was opened"},
		Body: func(s *Stage) {
			delay := check.Draw(s.Run, "it joins after", time.Second, 6*time.Second)
			s.World.After(delay, "late worker", s.bootLateWorker)
			s.Client(0, func(env core.Env, c *client.Client) {
				spec := s.job("j", 10, 4*time.Second)
				spec.Workflows[0].Cores, spec.Deadline = 2, 8*time.Second
				then := spec.Workflows[0]
				then.Name, then.After, then.Plan.Duration = "then", []string{then.Name}, time.Second
				spec.Workflows = append(spec.Workflows, then)
				s.mustComplete(env, c, []protocol.JobSpec{spec})
			})
		},
	}
}

// waitsWithASplit returns a scenario whose job is split between two datacenters, one of which is busy.
func waitsWithASplit() *Scenario {
	return &Scenario{
		ID: "waits-with-a-split", Family: "capacity and core allocation", InWorld: true, Usual: true,
		Line: "a job has cores in one datacenter, and waits for another for longer than its deadline",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 1, Cores: 1, Manager: shortTimeouts,
			// A final entry that overtakes an earlier entry must be resent before the deadline.
			Worker: chainWorker(shortWorkerTimeouts, shortResend),
		},
		Invariants: []string{invariant.Liveness},
		Sometimes:  []string{"a start waited for room"},
		Body:       waitForADatacenter(3*time.Second, 3800*time.Millisecond),
	}
}

// waitsAMoment has a job wait for 100 to 1200 ms. That covers the range from the job's margin, the time by which its
// deadline exceeds its load, to the gate's heartbeat interval. Generated jobs seldom wait in that range, because their
// margins exceed a heartbeat interval.
func waitsAMoment() *Scenario {
	var waits []time.Duration
	for wait := 100 * time.Millisecond; wait <= 1200*time.Millisecond; wait += 100 * time.Millisecond {
		waits = append(waits, wait)
	}
	sc := waitsWithASplit()
	sc.ID, sc.Body = "waits-a-moment", waitForADatacenter(waits...)
	sc.Line = "a job with a tight deadline has cores in one datacenter, and waits for another for about a heartbeat " +
		"or less"
	return sc
}

// waitForADatacenter returns a body in which another job uses the second datacenter for one of the given times.
func waitForADatacenter(waits ...time.Duration) func(*Stage) {
	return func(s *Stage) {
		s.Client(0, func(env core.Env, c *client.Client) {
			first := s.job("first", 10, check.Draw(s.Run, "it waits for", waits...))
			first.Datacenters = first.Datacenters[1:]
			second := s.job("second", 40, 100*time.Millisecond)
			second.Deadline = 700 * time.Millisecond
			s.mustComplete(env, c, []protocol.JobSpec{first, second})
		})
	}
}

const lateWorkerName = "w-late"

// bootLateWorker boots an additional worker in the first datacenter.
func (s *Stage) bootLateWorker() {
	s.Host.Boot(lateWorkerName, func(env core.Env) { s.cluster.RunWorker(env, 0, lateWorkerName, lateWorkerName) })
}
