package duty

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
)

// failureOf runs a node that has the given traffic, checks the given beliefs, and ends in the same step. It returns the
// key of the run's failure, or "". A belief is what the node assumes about a peer; it must be backed by a message that
// the node has really sent or received.
func failureOf(traffic func(*Calls), beliefs func(*Evidence)) string {
	outcome := check.Execute(check.Settings{Chooser: choice.NewSeeded(1)}, func(r *check.Run) {
		w := r.World(sim.Config{})
		w.Workload(w.AddNode("node", nil), "role", func(env core.Env) {
			ctx, end := env.WithCancel(context.Background())
			calls := NewCalls(env, func(Call) {}, func(Call) {}, func(_, _ wire.Message, _ error) {})
			calls.Check(ctx, env, env.NewSignal(), func() { beliefs(&calls.Evidence) })
			traffic(calls)
			end()
		})
		_ = w.Run()
	})
	if outcome.Failure == nil {
		return ""
	}
	return outcome.Failure.Key
}

func TestABeliefNeedsTheMessageThatShowsIt(t *testing.T) {
	stream := stats.Stream{Job: "j1", Workflow: "a", Attempt: 1}
	receives := func(m wire.Message) func(*Calls) { return func(c *Calls) { c.Receiving(m) } }
	calls := func(request, reply wire.Message, err error) func(*Calls) {
		return func(c *Calls) { c.Calling("peer", request)(reply, err) }
	}
	marks := func(m protocol.Mark) func(*Calls) { return receives(&protocol.Marks{Marks: []protocol.Mark{m}}) }
	result := &protocol.Result{Job: "j1", Workflow: "a", Count: 2}
	for _, c := range []struct {
		claim        Claim
		of           func(*Evidence) *Claims // selects what the claim is about
		value        int64                   // the believed value
		shows, lacks func(*Calls)            // traffic that backs the belief, and similar traffic that does not
	}{
		{
			HasEntry, func(e *Evidence) *Claims { return e.Attempt(stream) }, 3,
			marks(protocol.Mark{Stream: stream, Durable: 3}), marks(protocol.Mark{Stream: stream, Durable: 2, Want: 4}),
		},
		{
			HasAllEntries, func(e *Evidence) *Claims { return e.Attempt(stream) }, 1,
			marks(protocol.Mark{Stream: stream, Ended: true}),
			receives(&protocol.Report{Entries: []stats.Entry{{Stream: stream, Final: true}}}),
		},
		{
			HasResult, func(e *Evidence) *Claims { return e.Share("j1", "a") }, 2,
			calls(result, &protocol.Taken{}, nil), calls(result, &protocol.Taken{}, &rpc.RemoteError{Code: rpc.Busy}),
		},
		{
			ToldOfShutdown, func(e *Evidence) *Claims { return &e.Leader }, 1,
			calls(&protocol.ManagerHeartbeat{Leaving: true}, &protocol.GateHello{}, context.DeadlineExceeded),
			calls(&protocol.ManagerHeartbeat{}, &protocol.GateHello{}, nil),
		},
		{
			Leaving, func(e *Evidence) *Claims { return e.Peer(7) }, 1,
			receives(&protocol.WorkerHeartbeat{Incarnation: 7, Leaving: true}),
			receives(&protocol.WorkerHeartbeat{Incarnation: 9, Leaving: true}),
		},
	} {
		beliefs := func(e *Evidence) { e.BelievesUpTo(c.of(e), c.claim, c.value) }
		require.Empty(t, failureOf(c.shows, beliefs), claimTexts[c.claim])
		require.Equal(t, "invariant: no message shows that "+claimTexts[c.claim], failureOf(c.lacks, beliefs))
	}
	require.NotContains(t, claimTexts, "")
}
