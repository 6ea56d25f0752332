// Package recheck answers one question: does the code in the working directory have a recorded failure? A schedule does
// not survive every edit, so the package replays the failure file, tries similar schedules, and then searches.
// `windtunnel bisect` asks at each commit, and `windtunnel verify` asks until the answer has a stated confidence.
//
//	question.go    the question, and the test that it is about
//	answer.go      what runs have seen, and the verdict
//	same.go        recognizes a failure after an edit
//	lines.go       finds the lines of a failure after an edit
//	test.go        runs an ordinary Go test
//	simulation.go  runs a test of package simtest
//	verify.go      searches until a fix is shown
//	challenge.go   tries to break a fix by long delays
//	waits.go       tells the sleeps and timeouts (waits) that a test already had from the waits that a fix adds
//	race.go        searches a fix for data races
//	confidence.go  how many passing runs show a fix
//	result.go      the result of a verification, and its text
//
// The required number of runs assumes independent runs, but a search derives its runs from each other. The new runs
// are therefore divided into separate searches, each as long as the search that has measured the failure's rate.
//
// A run that fails after a long delay is set aside only if all of these hold:
//
//   - A wait with a test file on its stack has ended during a delay, after more delay than the recorded failure had.
//   - No wait of the module that has ended until then is new or changed.
//   - A control run passes, which has the same delays, but lets no timer fire during them.
//
// The search before the fix has counted such runs as failures, so their share is taken off the measured rate.
//
// Waits, and the checks of a test, are compared with their recorded versions by hashes of their syntax only. The hash
// of a check covers its statement, the conditions and early returns that can bypass it, and the last assignment of each
// variable that these use.
//
//simvet:outside it builds and runs programs
package recheck
