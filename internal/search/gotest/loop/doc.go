// Package loop repeats a test as `go test -count` does: with an ordinary binary, real time and Go's own scheduler. Each
// process is isolated by package sandbox.
//
// A process runs the test several times. Each time is a round, and the process ends at the first round that fails.
// Rounds share global variables, and processes that run side by side share files, so the loop can cause a failure
// itself. [Examine] finds that out by control runs. Rates count processes, because rounds depend on each other.
//
//simvet:outside it runs other processes
package loop
