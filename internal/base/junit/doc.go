// Package junit writes the XML files in which CI systems expect the results of tests.
//
//	Suite   a group of tests; Write counts them and writes the file
//	Case    a test; its Failure or Error is a Problem
//
// Only what the common readers show is supported: one suite, and at most one problem for each test.
package junit
