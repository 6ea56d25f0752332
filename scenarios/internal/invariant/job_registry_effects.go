package invariant

import (
	"slices"

	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// unanswered has the submissions and cancels that clients have sent under one idempotency key. It finds out whether the
// requests without a response took effect, which the facts do not say directly: the gate notes what it does, but not
// for which client. A request that the gate only recognized as a repetition has changed nothing.
type unanswered struct {
	submits, cancels []*check.Operation
	ambiguous        bool // one action of the gate could belong to several requests
}

// add records an operation that may change something.
func (a *unanswered) add(op *check.Operation) {
	switch op.Input.(type) {
	case submit:
		a.submits = append(a.submits, op)
	case cancel:
		a.cancels = append(a.cancels, op)
	}
}

// takeEffect attributes an action of the gate to the only operation without a response, and marks it as having taken
// effect. again reports that the operation had taken effect before: the gate has then handled a retry as a new request.
func (a *unanswered) takeEffect(operations []*check.Operation) (again bool) {
	var one *check.Operation
	for _, op := range operations {
		if op.Ending == trace.Open {
			a.ambiguous = a.ambiguous || one != nil
			one = op
		}
	}
	if one == nil || a.ambiguous {
		a.ambiguous = true
		return false
	}
	again = hasEffect(one)
	one.TookEffect()
	return again
}

// mayHaveEffect reports whether an operation has taken effect, or may have because the attribution is ambiguous.
func (a *unanswered) mayHaveEffect(op *check.Operation) bool { return a.ambiguous || hasEffect(op) }

func hasEffect(op *check.Operation) bool { return op.Effect != (trace.Stamp{}) }

// resolve decides, once a run is over, whether requests whose clients gave up took effect. Afterwards such a request is
// trace.Open if it did, and trace.Void if it did not.
func (k *keyHistory) resolve(r *check.Run) {
	k.history.Resolve()
	for _, op := range slices.Concat(k.submits, k.cancels) {
		switch op.Ending {
		case trace.Open:
			r.Reached("what a client gave up happened")
		case trace.Void:
			r.Reached("what a client gave up never happened")
		}
	}
}
