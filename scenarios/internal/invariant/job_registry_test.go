package invariant

import (
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// did is a completed operation on the gate's registry of jobs, which overlaps no other operation. Its output is nil for
// move (a change of a job's state) and forget (the removal of a job).
type did struct{ input, output any }

// lost is the output of an operation that never returned.
type lost struct{}

// histories are test cases, each a sequence of operations; good says whether the sequence must be linearizable.
type histories []struct {
	name    string
	history []did
	good    bool
}

func (all histories) test(t *testing.T, model porcupine.Model) {
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			history := check.NewHistory(nil)
			for i, d := range c.history {
				if op := history.Call(i, d.input); d.output != (lost{}) {
					op.Return(d.output)
				}
			}
			want := check.Illegal
			if c.good {
				want = check.Ok
			}
			require.Equal(t, want, check.Linearizable(model, history, 0))
		})
	}
}

// In the cases, an "unknown" submission or cancel is one that got no response, and "turned away" means refused.
// "Accepted" and "turned away" refer to a cancel, and an "end" is a job's final state.
func TestRegistryModelAcceptsOnlyLegalHistories(t *testing.T) {
	submitted := did{submit{}, "j1"}
	moved := func(to protocol.JobState) did { return did{move{"j1", to}, nil} }
	is := func(state protocol.JobState) did { return did{getStatus{"j1"}, state} }
	cancels := func(accepted bool, state protocol.JobState) did {
		return did{cancel{"j1"}, protocol.Cancelling{Accepted: accepted, State: state}}
	}
	lists := func(state any) did { return did{getListed{"j1"}, state} }
	forgets := did{forget{"j1"}, nil}
	unknown := did{getStatus{"j1"}, notFound{}}
	const (
		queued, dispatching = protocol.JobQueued, protocol.JobDispatching
		running, completed  = protocol.JobRunning, protocol.JobCompleted
		cancelled, partial  = protocol.JobCancelled, protocol.JobPartial
	)
	histories{
		{"a whole life", []did{submitted, submitted, moved(queued), moved(dispatching), moved(queued),
			is(queued), moved(running), is(running), moved(completed), is(completed),
			cancels(false, completed), forgets, unknown, {submit{}, notFound{}}, {submit{}, "j2"},
			{getStatus{"j2"}, protocol.JobSubmitted}, unknown}, true},
		{"a cancelled life", []did{submitted, moved(running), cancels(true, running),
			moved(protocol.JobCompleting), moved(cancelled), cancels(true, cancelled), is(cancelled)}, true},
		{"an unknown submission happened", []did{{submit{}, lost{}}, moved(running), is(running), submitted},
			true},
		{"an unknown submission never happened", []did{{submit{}, lost{}}, submitted}, true},
		{"an unknown submission replaced a forgotten job", []did{submitted, moved(completed), forgets,
			{submit{}, lost{}}, unknown, {getStatus{"j2"}, running}, unknown}, true},
		{"a forgotten job is back", []did{submitted, moved(completed), forgets, {submit{}, lost{}}, is(running)},
			false},
		{"an unknown cancel happened", []did{submitted, {cancel{"j1"}, lost{}}, moved(cancelled)}, true},
		{"an unknown cancel never happened", []did{submitted, {cancel{"j1"}, lost{}}, moved(running),
			moved(completed), cancels(false, completed)}, true},
		{"a list is ahead of the ledger", []did{submitted, moved(running), lists(completed), is(running),
			lists(running), cancels(true, running), moved(cancelled), lists(cancelled), forgets,
			lists(notFound{})}, true},
		{"a list lacks a job", []did{submitted, lists(notFound{})}, false},
		{"a list is too old", []did{submitted, moved(running), lists(queued)}, false},
		{"a list has another end", []did{submitted, moved(running), moved(completed), lists(partial)}, false},
		{"a list has a job that is forgotten", []did{submitted, moved(running), moved(completed), forgets,
			lists(completed)}, false},
		{"two jobs", []did{submitted, {submit{}, "j2"}}, false},
		{"not found although it was never forgotten", []did{submitted, moved(running), unknown}, false},
		{"a state goes back", []did{submitted, moved(running), is(dispatching)}, false},
		{"an end goes back", []did{submitted, moved(running), moved(completed), is(running)}, false},
		{"two ends", []did{submitted, moved(running), moved(completed), is(partial)}, false},
		{"accepted after the end", []did{submitted, moved(running), moved(completed),
			cancels(true, completed)}, false},
		{"turned away before the end", []did{submitted, moved(running), cancels(false, completed),
			is(running)}, false},
		{"accepted and completed all the same", []did{submitted, moved(running), cancels(true, running),
			moved(completed)}, false},
		{"accepted and then turned away", []did{submitted, cancels(true, running), moved(cancelled),
			cancels(false, cancelled)}, false},
		{"known after it was forgotten", []did{submitted, forgets, is(running)}, false},
	}.test(t, registryModel())
}

func TestOverlappingCancelAndEndHaveEitherOrder(t *testing.T) {
	for _, accepted := range []bool{false, true} {
		history := check.NewHistory(nil)
		history.Call(0, submit{}).Return("j1")
		op := history.Call(1, cancel{"j1"})
		state := protocol.JobCompleted
		if accepted {
			state = protocol.JobCancelled
		}
		history.Call(0, move{"j1", state}).Return(nil)
		op.Return(protocol.Cancelling{Accepted: accepted, State: state})
		require.Equal(t, check.Ok, check.Linearizable(registryModel(), history, 0))
	}
}

// The gate's facts show whether a cancel without a response took effect. If the gate accepted the cancel, the job must
// end as cancelled, just as after a response. If the gate never received it, the job may end in any way.
func TestGateFactsResolveCancelsWithoutAResponse(t *testing.T) {
	for _, c := range []struct {
		name    string
		cancels int  // cancels under way
		taken   bool // the gate has accepted one of the cancels
		state   protocol.JobState
		good    bool // the history is linearizable
		resolve bool // the gate's fact identifies the cancel
	}{
		{"accepted, and the job is cancelled", 1, true, protocol.JobCancelled, true, true},
		{"accepted, but the job completes", 1, true, protocol.JobCompleted, false, true},
		{"never received by the gate", 1, false, protocol.JobCompleted, true, true},
		{"one of two cancels is accepted", 2, true, protocol.JobCompleted, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := keyHistory{history: check.NewHistory(nil)}
			call := func(what any) *check.Operation {
				op := k.history.Call(k.history.Len(), what)
				k.add(op)
				return op
			}
			first := call(submit{})
			k.takeEffect(k.submits)
			first.Return("j1")
			for range c.cancels {
				call(cancel{"j1"})
			}
			if c.taken {
				k.takeEffect(k.cancels)
			}
			require.Equal(t, c.resolve, !k.ambiguous)
			k.history.Call(0, move{"j1", c.state}).Return(nil)
			want := check.Illegal
			if c.good {
				want = check.Ok
			}
			require.Equal(t, want, check.Linearizable(registryModel(), k.history, 0))
		})
	}
}

// into returns a constructor of the invariant that also stores it, for the actions of a test.
func into(registry **jobRegistry) func(*Audit) check.Invariant {
	return func(a *Audit) check.Invariant { *registry = newJobRegistry(a); return *registry }
}

func TestASubmissionThatTheGateNeverAcceptedMakesNoJob(t *testing.T) {
	for _, taken := range []bool{true, false} {
		var registry *jobRegistry
		violation := checkTimed(t, into(&registry),
			action{0, "c1", func(core.Env) { registry.call("k", submit{}) }},
			action{0, topo.Gate, func(env core.Env) {
				if taken {
					env.Note(fact.Accepted{Job: "j1", Key: "k"})
				}
			}},
			action{0, "c1", func(core.Env) { registry.call("k", getStatus{"j1"}).Return(protocol.JobSubmitted) }},
		)
		require.Equal(t, !taken, violation != "", violation)
	}
}

// A retry that arrives after the job was forgotten makes a second job, even if its client has given up. If the gate
// still knows the idempotency key, it responds instead that the key's job is no longer kept.
func TestARetryOfASubmissionMayArriveTooLate(t *testing.T) {
	for _, keyIsKnown := range []bool{false, true} {
		var registry *jobRegistry
		var op *check.Operation
		ran := []core.Event{fact.State{Job: "j1", To: protocol.JobCompleted}, fact.Forgotten{Job: "j1"}}
		require.Empty(t, checkTimed(t, into(&registry),
			action{0, "c1", func(core.Env) { op = registry.call("k", submit{}) }},
			at(0, topo.Gate, append([]core.Event{fact.Accepted{Job: "j1", Key: "k"}}, ran...)...),
			action{0, topo.Gate, func(env core.Env) {
				if keyIsKnown {
					registry.submitted("k", op, "", rpc.Errorf(rpc.NotFound, "it is no longer kept"))
					return
				}
				env.Note(fact.Accepted{Job: "j2", Key: "k"})
				env.Note(fact.State{Job: "j2", To: protocol.JobRunning})
			}},
		))
	}
}

// If the client of a cancel gave up, the job must end as cancelled only once the gate has noted that it accepted the
// cancel.
func TestAnAbandonedCancelCountsOnceTheGateAcceptsIt(t *testing.T) {
	for _, taken := range []bool{true, false} {
		var registry *jobRegistry
		violation := checkTimed(t, into(&registry),
			action{0, "c1", func(core.Env) { registry.call("k", submit{}) }},
			at(0, topo.Gate, fact.Accepted{Job: "j1", Key: "k"}),
			action{0, "c1", func(core.Env) { registry.call("k", cancel{"j1"}) }},
			action{0, topo.Gate, func(env core.Env) {
				if taken {
					env.Note(fact.CancelTaken{Job: "j1", Accepted: true})
				}
				env.Note(fact.State{Job: "j1", To: protocol.JobCompleted})
			}},
		)
		require.Equal(t, taken, violation != "", violation)
	}
}
