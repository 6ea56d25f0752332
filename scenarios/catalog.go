package scenarios

import "slices"

// The names of the invariants, which scenarios list in Invariants.
const (
	checkConservation      = "conservation"
	checkMeasured          = "what is measured counts"
	checkOnce              = "once"
	checkNoPushUnderReject = "no push under REJECT"
	checkWholeSnapshots    = "whole snapshots"
	checkLateEntries       = "late is loud"
	checkCallbackIsolation = "callback isolation"
	checkDuplicates        = "duplicates are seen"
	checkAggregateOnce     = "aggregate once"
	checkTerminalState     = "terminal is terminal"
	checkClientOrder       = "client order"
	checkPushLog           = "push log"
	checkNoStrayLoad       = "no stray load"
	checkCapacity          = "capacity"
	checkNoDoubleBooking   = "no double booking"
	checkOneKeyOneJob      = "one key, one job"
	checkQuantiles         = "honest quantiles"
	checkCauses            = "causes add up"
	checkNoResidue         = "no residue"
	checkLiveness          = "liveness"
	checkOneOutcome        = "one outcome"
	checkDependenciesFirst = "dependencies first"
	checkInTurn            = "in turn"
	checkTogether          = "together"
	checkBounded           = "bounded"
	checkAsSubmitted       = "as submitted"
	checkAsChanged         = "as changed"
	checkJobRegistry       = "job registry"
	checkSingleOwner       = "single owner"
)

// All returns every scenario.
func All() []*Scenario {
	last := everything()
	last.Invariants = InvariantNames()
	return slices.Concat(
		windows(),
		clocks(),
		invalidEntries(),
		backpressureLevels(),
		readsWhileMerging(),
		callbacks(),
		entryDelivery(),
		results(),
		reconnectingClients(),
		followers(),
		storming(),
		submission(),
		dependencies(),
		cancellation(),
		[]*Scenario{rateChanges()},
		deadlines(),
		scheduling(),
		fewCores(),
		clientsWithCertificates(),
		workerDeath(),
		managerFailover(),
		standbyManagers(),
		controlPlaneAway(),
		gateLoss(),
		gateRestarts(),
		ledgerOutages(),
		severalGates(),
		shutdown(),
		concurrentOperations(),
		partitions(),
		[]*Scenario{last},
	)
}

// InvariantNames lists all invariants by name.
func InvariantNames() (names []string) {
	for _, invariant := range Invariants(newStage(nil, Shape{}, nil)) {
		if name := invariant.Name(); name != "truth" {
			names = append(names, name)
		}
	}
	return names
}
