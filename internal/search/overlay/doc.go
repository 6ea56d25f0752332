// Package overlay runs ordinary Go tests under schedules that a seed determines, on the user's own toolchain.
//
//	Toolchain  a Go installation; Prepare makes its overlay
//	Overlay    changed copies of some files of the standard library, for go test -overlay
//	Run        one test in a process of its own, under one schedule; Result is what happened
//
// The toolchain itself is not changed. Built with the overlay, a test binary behaves as usual, unless a Run starts it:
// then the whole program runs in a bubble as made by testing/synctest, one goroutine at a time, with virtual time and
// with loopback connections in memory. The order in which goroutines run, random numbers, the order of maps and the
// clock follow from the Run alone, so it can be repeated exactly.
//
// A schedule is a list of delays. Without any, goroutines run first come, first served. A Delay holds one goroutine
// back at one of its points: the operations by which goroutines synchronise, such as those on channels, locks and
// atomics. The goroutine continues when no other can run. A Strategy draws delays from a seed.
//
// The folder _std has the Go files that are added to the standard library. The folder patches has the edits by which
// existing files call them, grouped by purpose, each with its reason. Prepare finds the places by their text, and
// refuses a toolchain in which one is not there exactly as often as expected. An edit may be for some releases of Go
// only, and a release that the edits are not made for is refused.
//
// The package works on Linux, macOS and Windows, and depends on no other module. Off Linux, Start returns an error for
// a test that starts a process, or that could reach a real server by C code or by system calls of its own.
//
//simvet:outside it builds and runs programs
package overlay
