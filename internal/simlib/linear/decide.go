package linear

import (
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/windtunnel/windtunnel/sim/explore"
)

// The budget of Decide, in trials: calls of the model's Step.
const (
	decideTrials       = 1 << 22
	trialsPerOperation = 64 // added for each operation, so that a long history gets more
	trialsPerDeadState = 8  // the cost of remembering a state that leads to no valid order; it bounds the memory
)

// Decide reports whether the operations are linearizable under a model. An operation that returns at math.MaxInt64 is
// pending: it may have happened at any time after its call, or never.
//
// The budget of Decide is about four million steps of the model, not a time, so a history always has the same
// judgement. Beyond that it returns explore.Undecided.
func Decide(model porcupine.Model, operations []porcupine.Operation) explore.Judgement {
	return DecideUntil(model, operations, nil)
}

// DecideUntil is Decide, but also gives up as soon as isLate returns true. Its memory grows linearly with the length of
// the history, whereas the memory of porcupine's checker grows quadratically.
func DecideUntil(model porcupine.Model, operations []porcupine.Operation, isLate func() bool) explore.Judgement {
	return decide(model, operations, decideTrials+trialsPerOperation*len(operations), isLate)
}

func decide(original porcupine.Model, operations []porcupine.Operation, trials int, isLate func() bool,
) explore.Judgement {
	m := newModel(original)
	m.trialsLeft, m.deadStateCost, m.isLate = trials, trialsPerDeadState, isLate
	for _, part := range partsOf(original, operations) {
		s := m.newSearch(pendingAsOptional(part))
		s.furthest = never // turns off recordProgress: Decide needs only the verdict
		switch {
		case s.placeAll(m.Init(), nil):
		case m.trialsLeft < 0:
			return explore.Undecided
		default:
			return explore.NotLinearizable
		}
	}
	return explore.Linearizable
}

func partsOf(m porcupine.Model, operations []porcupine.Operation) [][]porcupine.Operation {
	if m.Partition == nil {
		return [][]porcupine.Operation{operations}
	}
	return m.Partition(operations)
}

// pendingAsOptional returns the operations of one partition of a history, sorted by the time of their calls. It marks
// pending operations as optional.
func pendingAsOptional(part []porcupine.Operation) []operation {
	all := make([]operation, len(part))
	for i, op := range part {
		all[i] = operation{
			input: op.Input, output: op.Output, call: op.Call, end: op.Return, optional: op.Return == never,
		}
	}
	slices.SortStableFunc(all, byCall)
	return all
}
