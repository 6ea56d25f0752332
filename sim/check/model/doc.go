// Package model provides linearizability models of common objects: a register, a key-value store, a lock with
// fencing tokens, a queue, a set, a log.
//
//	history := r.NewHistory()
//	op := history.Call(client, model.Put[string]{Key: "a", Value: "1"})
//	if err := store.Put(ctx, "a", "1"); err == nil {
//		op.Return(nil)
//	}
//	...
//	r.Linearizable("store", model.KeyValue[string](), history, time.Minute)
//
// Each constructor documents the inputs of its model and the outputs with which they return. To a model, an
// operation whose response was lost (check.NoAnswer) has happened, and nobody saw its response. Whether it happened
// at all is decided by the checker, which may place it after everything else, where it has no visible effect.
//
// An input or output that does not have the documented type makes the history illegal.
package model
