package linear

import "github.com/windtunnel/windtunnel/sim/explore"

// DecideWithin is Decide with a budget.
var DecideWithin = decide

// ExplainBySorting is like Explain, but only sorts, and never searches. The model must not partition the history.
func ExplainBySorting(j explore.Judged) (Part, bool) {
	places := map[int64]int{}
	for i, op := range j.Operations {
		places[op.Called.Position] = i
	}
	return newSorter(j.Model).explain(operationsOf(j.Checked, j.Operations, places))
}
