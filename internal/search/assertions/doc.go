// Package assertions collects what the assertions of programs find: those of package assert and its copy
// sim/assert, and those of Antithesis's SDK for Go.
//
//	Binaries  knows which binaries have assertions, and finds those in their source
//	Log       has the reports of one process
//	Tally     counts the runs in which each assertion held, and lists those that never did
//
// Both libraries append a line to a file when an assertion is true, or false, for the first time in a process. The
// environment names the file. On Linux it is a descriptor of this process below /proc, which is on no simulated disk:
// a power cut takes nothing from it. A binary without assertions gets no file and no variable.
//
//simvet:outside it reads what other processes write
package assertions
