// Package natives has what a World and package probe share about Go's own goroutines and timers, which no seed
// controls: the clock of a probe, and the user's line in a stack.
//
// A [Bubble] tells the Worlds of a probe how to move the fake clock, and carries back what they have caught. A [Stack]
// comes from the runtime, as text or as addresses. Its [Owner]s are told apart by their paths, so a dependency that a
// replace directive leads to a folder counts as the user's code.
//
//simvet:outside it examines the goroutines that run Worlds
package natives
