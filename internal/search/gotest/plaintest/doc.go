// Package plaintest writes a program of package sim/ops as a Go test that needs only the standard library. A program is
// a generated set of concurrent method calls with which ops.Check has found a bug.
//
// The written test is a copy of the test that calls ops.Check. Instead of that call, it makes the calls of the program
// again and again for some seconds, and fails if they do what no sequential order of them does.
//
//	Finding  a program, and what it does sequentially
//	Source   the test, and the declarations that it needs from the package's other test files
//
// Not promised: that the written test fails. The caller must run it to find out.
//
//simvet:outside it reads the source of a package
package plaintest
