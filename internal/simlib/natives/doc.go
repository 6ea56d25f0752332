// Package natives has what package sim and package probe share about native goroutines and timers: Go's own, which no
// seed controls. A probe runs a simulation in a testing/synctest bubble, to find out whether it depends on them.
//
// A [Bubble] tells the Worlds of a probe how to move the bubble's fake clock, and reports the native goroutines and
// timers that they have detected. A [Stack] comes from the runtime, as text or as addresses, and is used to find the
// user's line that is responsible. The [Owner] of a line follows from its path, so a dependency that go.mod replaces by
// a local folder counts as the user's code.
//
//simvet:outside it examines the goroutines that run Worlds
package natives
