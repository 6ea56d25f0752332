// Package choice makes every random decision of a simulation.
//
// Wherever a run could continue in several ways, the simulator asks a [Chooser]: which ready task runs, how
// late a message is, whether a fault begins. All answers together are the run's schedule.
//
//	Choice    one question: its Kind, its Stream, its number there, the number of possible answers
//	Stream    the subject of a sequence of questions ("g1#0/push"), which it numbers
//	Key       identifies a question across runs: "pick g1#0/push 17"
//	Chooser   gives the answers: Seeded, Recorder, Replayer
//	Picker    the part of a Chooser that picks the next task, at the moment when one has to run
//
// Answer 0 is always the default: first come, first served, no delay, no fault, the feature off. A schedule
// is therefore the set of its non-zero answers, and shrinking it means replacing answers by 0.
//
// A seeded chooser is a function of (seed, stream, number), not a sequence: an additional question on one
// stream changes no answer on another, so a recorded schedule remains valid after an edit of unrelated code.
//
// Without a Picker, each task that becomes ready draws a rank, and the task with the lowest (rank, arrival) runs
// next. An exhaustive search has a Picker, because it compares all ready tasks. Any order that a Picker produces can
// be reproduced by ranks, and is recorded as the smallest such ranks. A replay therefore needs no Picker, and first
// come, first served leaves no record.
//
// The package does not depend on nodes, networks or time. It does not check that two programs which ask the same
// questions mean the same by them: a label has to describe its subject, and must not contain a running number.
//
//simvet:outside it decides what happens in a World
package choice
