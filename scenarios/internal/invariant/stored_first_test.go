package invariant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/sim/check"
)

// The invariant storedFirst fails if a node learns of a decision of the gate before the ledger has it. In these tests,
// fact.Stored is the beginning of a checkpoint's write, fact.Saved says that it is durable, and a life is one
// incarnation of a node.
func TestAMarkNeedsItsEntryOrTheEndOfItsJobStored(t *testing.T) {
	stream := stats.Stream{Job: "j1", Workflow: "a"}
	applies, ends := fact.Applied{Stream: stream, N: 1}, fact.State{Job: "j1", To: protocol.JobCompleted}
	writes, written := fact.Stored{Job: "j1"}, fact.Saved{Job: "j1"}
	markAfter := func(facts ...core.Event) error {
		c := storedFirst{audit: NewAudit(nil), stored: map[decision]bool{}}
		for _, f := range facts {
			c.observeGate(life{}, check.Observation{Event: f})
		}
		return c.checkMarkStored("w1", stream, 1)
	}
	require.NoError(t, markAfter(applies, writes, written))
	require.NoError(t, markAfter(ends, writes, applies, written))
	require.ErrorContains(t, markAfter(writes, applies, written), "before the ledger has it")
	require.ErrorContains(t, markAfter(applies, ends, writes), "before the ledger has it")
}

func TestACheckpointIsWrittenOnlyIfTheLedgerHasConfirmedIt(t *testing.T) {
	c := storedFirst{audit: NewAudit(nil), stored: map[decision]bool{}}
	// A keptKey identifies a job in one life of a node.
	unsaved := c.unsaved.get(keptKey{life{}, "j1"})
	c.observeGate(life{}, check.Observation{Event: fact.Stored{Job: "j1"}})
	require.False(t, c.lacksCommit(unsaved), "nothing has changed")
	for _, f := range []core.Event{fact.Pushed{Job: "j1", Number: 1}, fact.Stored{Job: "j1"}} {
		c.observeGate(life{}, check.Observation{Event: f})
	}
	require.True(t, c.lacksCommit(unsaved))
}

func TestARestartedGateStoresACancelThatHadComeTooLate(t *testing.T) {
	c := storedFirst{audit: NewAudit(nil), stored: map[decision]bool{}}
	cancels, writes := fact.CancelTaken{}, fact.Stored{}
	ends := fact.State{To: protocol.JobTimeout}
	for n, f := range []core.Event{ends, writes, cancels, fact.Restored{}, cancels, writes, fact.Saved{}} {
		c.observeGate(life{"g1", min(n/3, 1)}, check.Observation{Event: f}) // it restarts after three facts
	}
	require.NoError(t, c.checkStored("c1", ofJob("the cancellation", "", 0)))
}

func TestCheckpointNumbersContinueAfterARestore(t *testing.T) {
	const queued, timeout = protocol.JobQueued, protocol.JobTimeout
	j := storedJob{written: []checkpoint{{2, queued}, {3, timeout}}, saved: checkpoint{4, queued}}
	require.Error(t, j.restore(fact.Restored{Number: 3, State: timeout}))
	require.NoError(t, j.restore(fact.Restored{Number: 2, State: queued}))
	require.NoError(t, j.restore(fact.Restored{Number: 3, State: timeout}))
}
