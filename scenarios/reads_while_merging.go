package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
)

// readsWhileMerging returns the scenarios in which statistics are read while they are merged.
func readsWhileMerging() []*Scenario { return []*Scenario{secondReader()} }

// secondReader finds the mutants testdata/mutants/F5-*. The workers of both datacenters report at the same times. Each
// report has one stream of each of the two workflows, and the gate must merge both in one step. Meanwhile, two clients
// keep reading the job's statistics.
func secondReader() *Scenario {
	return &Scenario{
		ID: "second-reader", Family: "merging",
		Line:       "clients read a job's statistics while entries are merged: no read returns part of a merge",
		Shape:      Shape{Datacenters: 2, Workers: 3, Clients: 3, Cores: 4},
		Invariants: []string{invariant.WholeSnapshots, invariant.Conservation, invariant.Quantiles},
		Sometimes:  []string{"statistics were read while a job ran"},
		Body: func(s *Stage) {
			s.slowDownCPU(topo.Gate)
			s.Client(0, func(env core.Env, c *client.Client) {
				s.runTogether(env, c, []protocol.JobSpec{s.twoWorkflows("j")})
				s.waitForJobCleanup(env)
			})
			for i := 1; i < s.Shape.Clients; i++ {
				s.Client(i, func(env core.Env, c *client.Client) { s.read(env, c, i-1, s.twoWorkflows("j")) })
			}
		},
	}
}

func (s *Stage) twoWorkflows(name string) protocol.JobSpec {
	spec := s.job(name, 30, 3*time.Second)
	second := spec.Workflows[0]
	second.Name = "wf-2"
	spec.Workflows = append(spec.Workflows, second)
	return spec
}

// read finds a job by its key, and reads its statistics until the job has ended. nth is the number of this reader.
func (s *Stage) read(env core.Env, c *client.Client, nth int, spec protocol.JobSpec) {
	// Register submits the job with its name as the idempotency key, so it returns the job if that exists already.
	job, err := s.audit.Register(env, c, spec)
	if err != nil {
		s.Run.Errorf("the job's reader did not find it: %v", err)
		return
	}
	for {
		status, err := s.audit.ReadStatus(env, c, nth, job.Job)
		if err != nil || status.State.Terminal() {
			return
		}
		if status.State == protocol.JobRunning && status.Totals.Planned() > 0 {
			s.Run.Reached("statistics were read while a job ran")
		}
		s.sleep(env, time.Duration(env.Rand().Int64N(int64(20*time.Millisecond))))
	}
}
