package scenarios

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// windows returns the scenarios that test how a gate takes statistics windows from its collector and pushes them to
// clients.
func windows() []*Scenario {
	return []*Scenario{oneJobFails(), twoTakers()}
}

// oneJobFails finds the mutants F1-* (see testdata/mutants). One job is "wide": its latencies spread widely, so its
// windows are large. Whether they exceed the size limit of a push depends on that spread, and on how many entries have
// arrived from its workers when the gate takes the window for a push.
func oneJobFails() *Scenario {
	return &Scenario{
		ID: "one-job-fails", Family: "statistics windows",
		Line: "several jobs push at the same time, and the windows of one are too large: " +
			"the pushes of the others continue",
		Shape: Shape{Datacenters: 2, Workers: 2, Clients: 2, Cores: 8, Gate: smallPushes},
		Vary: func(s *Stage) {
			const ms = time.Millisecond
			tail := check.Draw(s.Run, "the wide job's tail", 0, ms, 20*ms, 200*ms)
			s.Shape.Engines = []Engine{{"wide", load.Script{Latency: ms, Tail: tail}}}
		},
		// Other scenarios lengthen their windows to save time; this scenario must not.
		needsDetails: fineWindows,
		Invariants:   []string{invariant.NoPushUnderReject, invariant.Conservation},
		Sometimes:    []string{"a push failed", "another job was pushed after one had failed"},
		Body: func(s *Stage) {
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					var specs []protocol.JobSpec
					lasts := fullOrReduced(s, 2*time.Second, 1500*time.Millisecond)
					for n := range fullOrReduced(s, 3, 2) {
						specs = append(specs, s.oneSiteJob("j-"+oneBased(i)+"-"+oneBased(n), 40, lasts))
					}
					if i == 0 {
						specs[1] = s.job(specs[1].Name, 1500, lasts)
						specs[1].Workflows[0].Engine = "wide"
					}
					s.runTogether(env, c, specs)
				})
			}
		},
	}
}

func smallPushes(c *gate.Config) { c.PushBytes = 1024 }

// twoTakers finds the mutants F2-* (see testdata/mutants), in which the periodic push and the final flush both take the
// same window. Jobs are short and windows small, so that a job's end often coincides with the push of its last windows.
// The gate is slow, so that the flush and the push interleave.
func twoTakers() *Scenario {
	return &Scenario{
		ID: "two-takers", Family: "statistics windows",
		Line: "periodic pushes and the flush at a job's end take windows: " +
			"each revision is taken by exactly one of them",
		Shape: Shape{
			Datacenters: 2, Workers: 1, Clients: 2, Cores: 8,
			Gate: func(c *gate.Config) { c.PushInterval = 20 * time.Millisecond },
		},
		Invariants: []string{invariant.Once, invariant.Conservation},
		Sometimes: []string{
			"push and flush both took windows of a job", "a window was taken again, revised",
		},
		Body: func(s *Stage) {
			s.slowDownCPU(topo.Gate)
			for i := range s.Shape.Clients {
				s.Client(i, func(env core.Env, c *client.Client) {
					var specs []protocol.JobSpec
					for n := range 4 {
						lasts := time.Duration(600+50*n) * time.Millisecond
						spec := s.oneSiteJob("j-"+oneBased(i)+"-"+oneBased(n), 60, lasts)
						spec.Windows = smallWindows()
						specs = append(specs, spec)
					}
					s.runTogether(env, c, specs)
				})
			}
		},
	}
}
