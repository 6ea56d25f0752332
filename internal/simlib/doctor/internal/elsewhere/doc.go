// Package elsewhere represents a package, such as a dependency, that a simulated program calls.
//
//	Jitter   reads the machine's clock, and has returned by the time its value shows in the run
//	Unused   does the same, and is not called
//
// The tests of package doctor search for the line in Jitter. Nothing else should use this package.
//
//simvet:outside its clock is there to be found
package elsewhere
