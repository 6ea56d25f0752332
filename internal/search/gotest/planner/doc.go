// Package planner plans the runs of a test from what its earlier runs have seen. It starts no processes and reads no
// clock: the same seeds, corpus and results give the same plans.
//
// A run has features: call sites, pairs of call sites at which two goroutines race for one lock, channel or atomic,
// kinds of messages and writes, and outcomes of assertions. [Observe] finds them, and the mutations that the run
// suggests: delay the first goroutine of a pair so that the second overtakes it, or inject a fault at a message. A
// [Planner] keeps the mutations of all runs, and tries rare and untried ones first. A mutated run repeats its parent
// up to the change, so bugs that need several delays or faults are reached step by step. Other runs are blind: a seed
// draws their delays and faults. Races within dependencies, and delays that last until a timer fires, have their own
// shares of the runs, and so have the bursts of a big test, which reverse many races at once.
// docs/internals/planner.md describes the algorithm, and weights.go explains each weight.
//
// The plans of runs that had a new feature form the [Corpus], from which a later search starts.
//
//simvet:outside it reads and writes the file of a corpus
package planner
