// Package trace records the events of a run, and identifies the run by their hash.
//
// A run is a sequence of typed events on lanes. Every event is hashed when it happens; the hash after the
// last one is the run's identity, for one binary on one architecture. The events themselves are kept only on
// request, and keeping them changes no hash.
//
//	Lane      where an event happens: a node ("g1") or one of its tasks ("g1/push")
//	Event     one thing that happened, with its step, virtual time and the event that caused it
//	Recorder  hashes every event, and keeps none, the last n, or all
//
// Two runs with the same hash did the same. Where two runs diverge, [FirstDifference] finds the first event
// that differs: each kept event holds the hash of all events up to it.
//
// Causes make the trace a graph. The parent of a task's step is what woke the task: a notification of its
// signal, a timer, a message's send. The parent of any other event is the step in which it happened.
//
// Log lines are kept in order with the events, but are neither numbered nor hashed: they do not affect the
// run. Choices are not events: a [Choice] describes in words what was decided and which event made the
// choice, and is kept beside the trace.
//
//simvet:outside it records Worlds
package trace
