// Package recheck answers one question: does the code in the working directory have a recorded failure? A schedule does
// not survive every edit, so it replays the file, tries similar schedules, and searches. `windtunnel bisect` asks it at
// each commit.
//
//	question.go    the question, its answer and the verdict
//	same.go        recognizes a failure after an edit
//	test.go        searches an ordinary Go test
//	simulation.go  searches a test of package simtest
//
//simvet:outside it builds and runs programs
package recheck
