package manager

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A manager's phase says whether it leads its datacenter. Its standing is the phase, and whether the gate is lost. Each
// row of the table has the phases that follow one phase, in the order of events.
func TestThePhaseAfterEachEvent(t *testing.T) {
	events := [...]gateEvent{
		registrationDue, registrationAnswered, heartbeatAnswered, toldToStandBy, gateTimedOut,
	}
	for from, row := range [...][len(events)]phase{
		joining:   {joining, leading, joining, standby, joining},
		standby:   {standby, leading, standby, standby, standby},
		leading:   {rejoining, leading, leading, standby, leading},
		rejoining: {rejoining, leading, rejoining, standby, rejoining},
	} {
		for i, e := range events {
			for _, lost := range []bool{false, true} {
				// Every response of the gate clears gateLost, but a new registration does not.
				want := standing{row[i], e == gateTimedOut || lost && e == registrationDue}
				require.Equal(t, want, standing{phase(from), lost}.after(e), "phase %d, event %d", from, e)
			}
		}
	}
}

func TestOnlyALeaderKnowsItsJobs(t *testing.T) {
	for p, want := range [...]struct{ knowsJobs, registered bool }{
		joining: {}, standby: {}, leading: {true, true}, rejoining: {true, false},
	} {
		s := standing{phase: phase(p)}
		require.Equal(t, want.knowsJobs, s.knowsJobs(), "phase %d", p)
		require.Equal(t, want.registered, s.registered(), "phase %d", p)
	}
}

// Each event maps the states that it changes to the next state. With workerAwaited, the attempt's worker has not
// registered yet. With endQueried, the job has ended and the manager asks the worker for the outcome. With
// remainderLeft, a part of the plan has not been run. The flag over says that the attempt can no longer run. The gate
// opens an attempt to let it run. In stateConfirming, a finished attempt waits until the gate has all its entries.
func TestTheStateOfAnAttemptAfterEachEvent(t *testing.T) {
	type changes map[attemptState]attemptState // the states that are not listed stay
	for e, want := range [...]changes{
		gateOpens: {
			stateAllocated: stateOpened, stateStarting: stateOpened, stateRunning: stateOpened,
			stateQueried: stateOpened, stateFinished: stateOpened, stateClosing: stateOpened,
			stateConfirming: stateOpened, stateAwaitingSuccessor: stateOpened,
		},
		runRequested:  {stateAllocated: stateStarting, stateOpened: stateStarting, stateRunning: stateStarting},
		workerAwaited: {stateOpened: stateRunning},
		endQueried:    {stateRunning: stateQueried},
		workerAnswers: {stateStarting: stateRunning, stateQueried: stateRunning},
		workerFinishes: {
			stateAllocated: stateFinished, stateOpened: stateFinished, stateStarting: stateFinished,
			stateRunning: stateFinished, stateQueried: stateFinished,
		},
		closeRequested: {
			stateAllocated: stateClosing, stateOpened: stateClosing, stateStarting: stateClosing,
			stateRunning: stateClosing, stateQueried: stateClosing, stateFinished: stateConfirming,
			stateAwaitingSuccessor: stateClosing, stateEnded: stateClosing,
		},
		remainderLeft: {stateClosing: stateAwaitingSuccessor},
	} {
		for from := stateAllocated; from <= stateEnded; from++ {
			to, changed := want[from]
			if !changed {
				to = from
			}
			a := &attempt{state: from, successor: &successor{}}
			require.Equal(t, changed, a.apply(attemptEvent(e)), "state %d, event %d", from, e)
			require.Equal(t, to, a.state, "state %d, event %d", from, e)
			require.Equal(t, to >= stateFinished, a.over.Load(), "state %d", to)
			require.Equal(t, to == stateAwaitingSuccessor, a.successor != nil, "state %d", to)
			require.Equal(t, stateEnded, from.after(attemptEnds))
		}
	}
}

// The method after updates which of an attempt's entries have passed through the manager; its argument says whether the
// new entry is the last one. An earlier entry that is resent must not undo lastEntry.
func TestAnEntryThatIsSentAgainDoesNotHideTheLastOne(t *testing.T) {
	require.Equal(t, someEntries, noEntry.after(false))
	require.Equal(t, lastEntry, noEntry.after(true))
	require.Equal(t, lastEntry, lastEntry.after(false))
}
