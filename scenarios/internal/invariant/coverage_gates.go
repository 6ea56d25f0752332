package invariant

import (
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/sim/check"
)

// gateCoverage records the coverage states of several gates that lead one after another.
type gateCoverage struct {
	run        *check.Run
	accepted   orderedMap[string, string] // by a submission's idempotency key, the gate that accepted it first
	leader     string
	takingOver bool // the leader has replaced another leader, and has stored nothing yet
}

func (v *gateCoverage) observe(o check.Observation) {
	switch f := o.Event.(type) {
	case fact.Accepted:
		first := v.accepted.get(f.Key)
		if *first == "" {
			*first = o.Node
		}
		if *first != o.Node {
			v.run.Reached("two gates accepted one submission")
		}
	case fact.TermBegan:
		if v.takingOver {
			v.run.Reached("a gate was replaced during its takeover")
		}
		v.leader, v.takingOver = o.Node, v.leader != ""
	case fact.Saved:
		if o.Node == v.leader {
			v.takingOver = false
		}
	}
}
