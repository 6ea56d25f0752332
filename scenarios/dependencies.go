package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

const dependencyFamily = "dependencies and context passing between workflows"

// dependencies returns the scenarios of workflows that depend on other workflows.
//
// In a Scenario, Line is the description, Aim narrows the targets of faults, and Sometimes lists the coverage states
// that some run must reach. A context has the values that workflows provide to their dependents.
func dependencies() []*Scenario {
	return []*Scenario{dependentWorkflows(), dependentLacksDatacenter()}
}

// chainJob returns a job of n workflows, each of which waits for its predecessor and uses the values that it provided.
func (s *Stage) chainJob(name string, n int) protocol.JobSpec {
	spec := s.job(name, 30, time.Second)
	first := spec.Workflows[0]
	first.Name, first.Cores = "wf-1", 1
	first.Target.Provide = []load.Provide{{Name: "token", Header: "X-Token"}}
	spec.Workflows = []protocol.WorkflowSpec{first}
	for i := 1; i < n; i++ {
		w := first
		w.Name, w.After = "wf-"+oneBased(i), []string{"wf-" + oneBased(i-1)}
		w.Target.URL = first.Target.URL + "${wf-" + oneBased(i-1) + ".token}"
		spec.Workflows = append(spec.Workflows, w)
	}
	spec.Deadline = time.Duration(n)*time.Second + 20*time.Second
	return spec
}

// diamondJob returns a job of four workflows: two wait for the first, and the last for both.
func (s *Stage) diamondJob(name string) protocol.JobSpec {
	spec := s.chainJob(name, 2)
	third := spec.Workflows[1]
	third.Name = "wf-3"
	last := spec.Workflows[0]
	last.Name, last.After = "wf-4", []string{"wf-2", "wf-3"}
	last.Target.URL += "${wf-2.sent}/${wf-3.token}"
	spec.Workflows = append(spec.Workflows, third, last)
	return spec
}

func dependentWorkflows() *Scenario {
	return &Scenario{
		ID: "dependent-workflows", Family: dependencyFamily,
		Line: "a workflow starts only after those that it depends on have completed in all datacenters, " +
			"and receives the values that they provided",
		Shape: Shape{Datacenters: 2, Workers: 2, Clients: 2, Cores: 2},
		Invariants: []string{
			invariant.DependenciesFirst, invariant.Conservation, invariant.Capacity, invariant.AggregateOnce,
		},
		Sometimes: []string{"a dependent was opened", "a context was made", "a job was COMPLETED"},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					s.runTogether(env, c, []protocol.JobSpec{
						s.chainJob("chain-"+oneBased(i), 3), s.diamondJob("diamond-" + oneBased(i)),
					})
					s.waitForJobCleanup(env)
				})
			}
		},
	}
}

// dependentLacksDatacenter isolates one datacenter when the first workflow ends.
func dependentLacksDatacenter() *Scenario {
	return &Scenario{
		ID: "dependent-lacks-datacenter", Family: dependencyFamily,
		Line: "a workflow ends without the result of one datacenter: " +
			"those that depend on it never start, even if the result arrives later",
		Shape:      Shape{Datacenters: 2, Workers: 1, Clients: 1, Cores: 2},
		Faults:     []sim.FaultKind{sim.FaultPartition, sim.FaultPartitionPartial, sim.FaultPause},
		FaultsFrom: time.Second, FaultsUntil: 16 * time.Second,
		Aim: func(f *sim.Faults) {
			targetNodes(f, topo.Manager(1))
			f.Intensity = 2
		},
		Invariants: []string{
			invariant.DependenciesFirst, invariant.AggregateOnce, invariant.Conservation, invariant.TerminalState,
		},
		Sometimes: []string{"a workflow was PARTIAL", "a workflow was SKIPPED", "a workflow was COMPLETED"},
		Body: func(s *Stage) {
			s.Client(0, func(env core.Env, c *client.Client) {
				for n := range 3 {
					spec := s.chainJob("j-"+oneBased(n), 2)
					spec.ResultWait = 2 * time.Second
					s.runTogether(env, c, []protocol.JobSpec{spec})
				}
				s.waitForJobCleanup(env)
			})
		},
	}
}
