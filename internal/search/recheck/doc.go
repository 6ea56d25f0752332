// Package recheck answers one question: does the code in the working directory have a recorded failure? A schedule does
// not survive every edit, so it replays the file, tries similar schedules, and searches. `windtunnel bisect` asks it at
// each commit, and `windtunnel verify` until the answer has a stated confidence.
//
//	question.go    the question, and the test that it is about
//	answer.go      what runs have seen, and the verdict
//	same.go        recognizes a failure after an edit
//	lines.go       finds the lines of a failure after an edit
//	test.go        runs an ordinary Go test
//	simulation.go  runs a test of package simtest
//	verify.go      searches until a fix is shown
//	challenge.go   tries to break a fix by long delays
//	waits.go       tells the old waits of a test from those of a fix
//	race.go        searches a fix for data races
//	confidence.go  how many runs that takes
//	result.go      the result of a verification, and its text
//
//simvet:outside it builds and runs programs
package recheck
