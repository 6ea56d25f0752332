package invariant

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// The invariant sameDeadline compares the durations in messages, such as the time left until a job's deadline, with the
// true times.
func TestSameDeadlineChecksEachDurationInAMessage(t *testing.T) {
	const second = time.Second
	closed := stats.Stream{Job: "j1", Workflow: "wf", Attempt: 1}
	next := stats.Stream{Job: "j1", Workflow: "wf", Attempt: 2}
	workflow := protocol.WorkflowSpec{Name: "wf"}
	workflow.Plan.Duration = 20 * second
	// adopt returns the message by which a gate hands a running job to a new manager. Its durations are the time until
	// the job's deadline, the elapsed part of the plan, and the time until the plan ends.
	adopt := func(deadline, elapsed, left time.Duration) *protocol.Adopt {
		return &protocol.Adopt{Job: "j1", Deadline: deadline, Shares: []protocol.AdoptedShare{{
			Workflow: workflow,
			Attempts: []protocol.AdoptedAttempt{{Attempt: protocol.Attempt{Attempt: 2}, Elapsed: elapsed, Left: left}},
		}}}
	}
	// Each message is sent 5 s after the plan began. The job has a deadline of 30 s.
	for _, c := range []struct {
		node, method string
		body         wire.Message
		broken       string // a part of the expected error; empty: none
	}{
		{topo.Gate, protocol.MethodExtend, &protocol.Extend{Job: "j1", Left: 25 * second}, ""},
		{topo.Gate, protocol.MethodExtend, &protocol.Extend{Job: "j1", Left: 26 * second}, "26s until its deadline"},
		{topo.Gate, protocol.MethodDispatch, &protocol.Dispatch{Job: "j1", Manager: 1, Deadline: 26 * second},
			"at most 25s"},
		{topo.Gate, protocol.MethodAdopt, adopt(25*second, 5*second, 15*second), ""},
		{topo.Gate, protocol.MethodAdopt, adopt(26*second, 5*second, 15*second), "expected at most 25s"},
		{topo.Gate, protocol.MethodAdopt, adopt(25*second, 4*second, 15*second), "expected 5s to 5s"},
		{topo.Gate, protocol.MethodAdopt, adopt(25*second, 5*second, 16*second), "expected at most 15s"},
		{"m-a", protocol.MethodRun, &protocol.Run{Stream: next, Plan: workflow.Plan, Elapsed: 5 * second}, ""},
		{"m-a", protocol.MethodRun, &protocol.Run{Stream: next, Plan: workflow.Plan, Elapsed: second}, "5s to 5s"},
		{"m-a", protocol.MethodStreamClose, &protocol.CloseStream{Stream: next, Elapsed: second}, ""},
		{"m-a", protocol.MethodStreamClose, &protocol.CloseStream{Stream: next, Elapsed: 6 * second}, "0s to 5s"},
		{"m-a", protocol.MethodNextAttempt, &protocol.NextAttempt{Stream: next, Elapsed: 6 * second}, "0s to 5s"},
	} {
		var err error
		outcome := check.Execute(check.Settings{}, func(r *check.Run) {
			times, id := &sameDeadline{audit: &Audit{World: r.World(sim.Config{})}}, uint64(0)
			times.audit.World.AddNode(topo.Gate, func(core.Env) {})
			times.audit.World.AddNode("m-a", func(core.Env) {})
			exchange := func(e sim.Exchange, method string, body wire.Message) error {
				id++
				return times.checkFrame(e, &frame{id: id, method: []byte(method), body: wire.Marshal(body)})
			}
			_ = exchange(sim.Exchange{Node: topo.Gate}, protocol.MethodDispatch,
				&protocol.Dispatch{Job: "j1", Manager: 1, Workflow: workflow})
			for _, event := range []core.Event{
				fact.Planned{Job: "j1", Deadline: 30 * second},
				fact.WorkflowMoved{Job: "j1", Workflow: "wf", To: protocol.WorkflowDispatched},
				fact.Opened{Stream: closed}, fact.Opened{Stream: next},
			} {
				_ = times.Observe(check.Observation{Node: topo.Gate, Event: event})
			}
			_ = exchange(sim.Exchange{Node: "m-a", Received: true}, protocol.MethodAdopt, adopt(30*second, 0, 0))
			err = exchange(sim.Exchange{Node: c.node, Now: core.Instant(5 * second)}, c.method, c.body)
			times.audit.World.Run()
		})
		require.Nil(t, outcome.Failure)
		if c.broken == "" {
			require.NoError(t, err, c.method)
		} else {
			require.ErrorContains(t, err, c.broken, c.method)
		}
	}
}
