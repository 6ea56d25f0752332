// Package plaintest writes a program of package sim/ops as a Go test that needs only the standard library.
//
// The test is a copy of the one that calls ops.Check. In the place of that call, it makes the calls of the program
// again and again for some seconds, and fails if they do what no sequential order of them does.
//
//	Finding  a program, and what it does sequentially
//	Source   the test, and the names that it needs of the package's other tests
//
// Not promised: that the written test fails. The caller must run it to find out.
//
//simvet:outside it reads the source of a package
package plaintest
