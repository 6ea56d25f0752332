// Package planner plans the runs of a test from what its earlier runs have seen. It starts no processes and reads no
// clock: the same seeds, corpus and results give the same plans.
//
// A run has features: call sites, pairs of call sites at which two goroutines race for one lock, channel or atomic,
// kinds of messages and writes, and outcomes of assertions. [Observe] finds them, and the mutations that the run
// suggests: delay the first goroutine of a pair so that the second overtakes it, or inject a fault at a message. A
// [Planner] keeps the mutations of all runs, and tries rare and untried ones first. A mutated run repeats its parent up
// to the change, so bugs that need several delays or faults are reached step by step. Other runs are blind: a seed
// draws their delays and faults. Races within dependencies, and delays that last until a timer fires, have their own
// shares of the runs. So do the bursts of a big test, which are runs that reverse many races at once.
//
// The plans of runs that had a new feature form the [Corpus], from which a later search starts.
//
// # Races and arms
//
// Vector clocks give the happens-before order of starts, wake-ups, closed channels and wait groups (races.go). Two
// conflicting visits of one object that this order does not relate are a race. Locks add no order, because the other
// goroutine could have had the lock first.
//
// An arm is one way to make a run. The arms share the runs as in a multi-armed bandit: an arm that finds new features
// gets more runs. Some picks ignore all priorities, so that a wrong estimate starves nothing. weights.go explains each
// weight.
//
// # Holds
//
// A hold stops a goroutine of a node while a fault begins. places.go prefers the places that runs seldom pass and that
// have had few holds. Places that runs pass equally often count as one operation, which shares its holds among them.
// Otherwise the first steps of an operation would get all holds, and its later steps none.
//
// A workload notices stuck servers only if they are still stuck when its faults end, and a later restart mostly repairs
// them. So in half of the runs with holds, no fault begins while no write has succeeded for 500 ms.
//
//simvet:outside it reads and writes the file of a corpus
package planner
