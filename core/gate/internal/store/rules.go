package store

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
)

// rules are the invariants and obligations of a Writer. They are nil in production.
type rules struct {
	core.Rules
	w              *Writer
	put, confirmed int // numbers of checkpoints
}

func newRules(ctx context.Context, w *Writer) *rules {
	r := &rules{Rules: core.NewRules(ctx, w.env, w.signal), w: w}
	if r.Rules == nil {
		return nil
	}
	return r
}

// owe returns the function that the Writer has to call in place of done.
func (r *rules) owe(done func()) func() {
	if r == nil {
		return done
	}
	r.put++
	number := r.put
	r.Owe(core.Obligation{Name: "the ledger gets every checkpoint", Done: func() bool { return r.confirmed >= number }})
	return func() {
		r.confirmed++
		r.Assert(r.confirmed == number, "checkpoints are confirmed once, and in order")
		r.Assert(r.w.err == nil && !r.w.current.Ongoing, "a checkpoint is confirmed after its commit has succeeded")
		if done != nil {
			done()
		}
	}
}
