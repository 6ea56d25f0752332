package scenarios

import "github.com/windtunnel/windtunnel/sim/check"

// Invariants returns a new set of all invariants, for one run.
func Invariants(s *Stage) []check.Invariant {
	return []check.Invariant{
		s.Truth,
		newConservation(s),
		newMeasured(s),
		newOnce(),
		newWholeSnapshots(s),
		newLateEntries(s),
		newNoStrayLoad(s),
		newCapacity(s),
		newNoDoubleBooking(),
		newHonestQuantiles(s),
		newCausesAddUp(s),
		newNoPushUnderReject(s),
		newCallbackIsolation(s),
		newDuplicatesAreSeen(),
		newAggregateOnce(),
		newTerminalIsTerminal(),
		newClientOrder(s),
		newPushLog(s),
		newOneKeyOneJob(s),
		newOneOutcome(s),
		newDependenciesFirst(),
		newInTurn(s),
		newTogether(s),
		newBounded(s),
		newAsSubmitted(s),
		newAsChanged(s),
		newJobRegistry(s),
		newNoResidue(s),
		newLiveness(s),
		&s.leaders,
	}
}
