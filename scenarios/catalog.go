package scenarios

import (
	"slices"

	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
)

// All returns every scenario.
func All() []*Scenario {
	all := slices.Concat(
		windows(),
		clocks(),
		[]*Scenario{rogueEntries()},
		backpressureLevels(),
		readsWhileMerging(),
		callbacks(),
		entryDelivery(),
		results(),
		reconnectingClients(),
		sessions(),
		connectionStorms(),
		submission(),
		dependencies(),
		cancellation(),
		[]*Scenario{rateChanges(), changeDuringFailover()},
		deadlines(),
		scheduling(),
		fewCores(),
		clientsWithCertificates(),
		workerDeath(),
		managerFailover(),
		[]*Scenario{clonedManagers()},
		controlPlaneAway(),
		gateLoss(),
		gateRestarts(),
		interruptions(),
		incompleteJobs(),
		ledgerOutages(),
		severalGates(),
		shutdown(),
		concurrentOperations(),
		generated(),
	)
	// Note which repetitive work the runs of each scenario may leave out, to save CPU time.
	for _, sc := range all {
		sc.omittable = sc.possibleSavings()
	}
	return all
}

// InvariantNames lists all invariants by name.
func InvariantNames() (names []string) {
	for _, d := range slices.Concat(invariant.Definitions(), invariant.GateDefinitions()) {
		names = append(names, d.Name)
	}
	return names
}
