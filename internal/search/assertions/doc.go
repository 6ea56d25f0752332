// Package assertions collects what the assertions of programs find: it supports package assert, its copy sim/assert,
// and Antithesis's SDK for Go.
//
//	Binaries  knows which binaries have assertions, and finds the assertions in their source
//	Log       has the reports of one process
//	Tally     counts the runs in which each assertion held, and lists the assertions that never held
//
// Both libraries append a line to a file when an assertion is true, or false, for the first time in a process. The
// environment names the file. On Linux it is a descriptor of this process below /proc, which is on no simulated disk: a
// power cut loses none of it. A binary without assertions gets no file and no variable.
//
//simvet:outside it reads what other processes write
package assertions
