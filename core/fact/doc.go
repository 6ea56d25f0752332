// Package fact defines the facts: typed events, recorded with Env.Note by the node that causes them, in the step in
// which they happen.
//
// Invariants check a run by its facts and by what the simulator observes, never by queries to a node: a node that
// gives its clients wrong responses would give them to the checker, too. A fact is a plain value; its text
// (core.Event) is one line of a trace. In production a fact is at most a debug log line.
//
//	gate.go     acceptance, states, levels, streams, entries, windows, pushes, results
//	worker.go   cores, load, heartbeats, and the clients' side: pushes taken, callbacks
//
// Facts are created in production, too, so keep them small, and without pointers into a node's state.
package fact
