// Package gotest searches ordinary Go tests for schedules under which they fail.
//
// Each top-level test is a scenario of package explore. A run is a process of its own (package overlay), and its
// choices are the delays of goroutines. So shrinking, failure files and replays are those of the simulator.
//
// Not promised: that a test that passes under every schedule that was tried has no race.
//
//simvet:outside it builds and runs programs
package gotest
