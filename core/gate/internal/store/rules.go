package store

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/internal/duty"
)

// rules are the invariants and obligations of a Writer. They are nil in production.
type rules struct {
	*duty.Rules
	w              *Writer
	put, confirmed int // how many checkpoints were passed to Put, and how many of them are stored
}

func newRules(ctx context.Context, w *Writer) *rules {
	r := &rules{Rules: duty.NewRules(ctx, w.env, w.signal), w: w}
	if r.Rules == nil {
		return nil
	}
	return r
}

// addObligation records the obligation to store a checkpoint, a set of changes to the ledger. It returns the function
// that the Writer must call in place of done once the checkpoint is stored, which checks the invariants first.
func (r *rules) addObligation(done func()) func() {
	if r == nil {
		return done
	}
	r.put++
	number := r.put
	r.Owe(core.Obligation{Name: "the ledger gets every checkpoint", Done: func() bool { return r.confirmed >= number }})
	return func() {
		r.confirmed++
		if r.confirmed != number {
			r.Fail("checkpoints are confirmed once, and in order", "checkpoint %d is confirmed, expected %d", number,
				r.confirmed)
		}
		if r.w.err != nil || r.w.current.Ongoing {
			r.Fail("a checkpoint is confirmed after its commit has succeeded",
				"checkpoint %d: the commit has the error %v, and is ongoing: %v", number, r.w.err, r.w.current.Ongoing)
		}
		if done != nil {
			done()
		}
	}
}
