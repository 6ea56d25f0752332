package envtest

import (
	"cmp"
	"slices"
	"testing"
)

// check tests one clause of the contract that every implementation of core.Env must keep.
type check struct {
	name   string              // the claim that the check verifies
	needs  []Ability           // the operations on nodes that the World must support
	script func(k *kit) []Node // returns the nodes that run the check
}

// Run runs every check of the core.Env contract in a World, each as a subtest. It leaves out the checks that need an
// ability which the World lacks.
func Run(t *testing.T, world World) {
	cannot := world.Cannot()
	for ability, why := range cannot { //simvet:allow order: only reports
		if !slices.Contains(abilities(), ability) || why == "" {
			t.Errorf("%q is declared as impossible (%q): not an ability, or no reason", ability, why)
		}
	}
	needed := map[Ability]bool{}
	for _, c := range checks() {
		t.Run(c.name, func(t *testing.T) {
			for _, ability := range c.needs {
				needed[ability] = true
				if why := cannot[ability]; why != "" {
					t.Logf("declared as impossible in this world: %s: %s", ability, why)
					return
				}
			}
			world.Run(t, func(r Reporter, control Control) []Node {
				nodes := c.script(&kit{Reporter: r, Control: control})
				for i := range nodes {
					nodes[i].PeerName = cmp.Or(nodes[i].PeerName, nodes[i].Name)
				}
				return nodes
			})
		})
	}
	for _, ability := range abilities() {
		if !needed[ability] {
			t.Logf("no check that ran needs to %s", ability)
		}
	}
}

// checks returns all clauses of the contract.
func checks() []check {
	return slices.Concat(clockChecks(), contextChecks(), signalChecks(), taskChecks(), endpointChecks(),
		messageChecks(), queueChecks(), breakChecks(), senderChecks(), volumeChecks())
}
