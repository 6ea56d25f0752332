// Package probe finds out whether a simulation depends on Go's own timers, clock or goroutines.
//
// It runs some seeds twice in a testing/synctest bubble. In one run the bubble's clock stands still, as the machine's
// clock nearly does in a search. In the other it follows the virtual time, and other goroutines run between the steps.
// Code that keeps to its Env cannot tell the two apart.
//
// The probe needs another process: if a library keeps a timer or a channel from a bubble, its next use outside the
// bubble is a fatal error. That process runs the test again, up to the simulation in question. Package readonly keeps
// it from repeating the test's side effects.
//
//	process.go         the request, the process and its answers
//	compare.go         the runs in the bubble
//	suspects.go        the lines that may have made a difference
//	linked_clock_*.go  the bubble's clock for code that calls the runtime's clock by go:linkname
//	call_*.go          the machine code of a call
//
//simvet:outside it runs Worlds in another process
package probe
