package planner

import (
	"math/rand/v2"
	"slices"

	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
)

// startPlans returns runs that interrupt the first start of a node: one run for each kind of fault after each operation
// of that start. A first start happens once in a run and is brief, so random faults miss it. Nodes often run the same
// program, so every operation gets a fault on one node before any operation gets a second fault.
func startPlans(seed uint64, triggers []nodes.Trigger) (plans []Plan) {
	var faults [][]nodes.Aim // for each node and kind, by operation
	operations := 0
	for _, t := range triggers {
		faults, operations = slices.Concat(faults, t.StartAims()), max(operations, t.Operations)
	}
	random := rand.New(rand.NewPCG(seed, 0))
	for round := range faults {
		for _, operation := range random.Perm(operations) {
			if aims := faults[(round+operation)%len(faults)]; operation < len(aims) {
				// A Quiet plan has no random delays or faults, only the aimed fault.
				plans = append(plans, Plan{Seed: seed, Quiet: true}.withAim(aims[operation]))
			}
		}
	}
	return plans
}
