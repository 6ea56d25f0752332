// Package flaky is `windtunnel test --flaky`: it reproduces the failure of a test that is known to fail sometimes.
// [Targets] takes the tests from a name or from the log of a CI job. [Search] tries each kind of search on them, the
// cheapest first, and says whether it has found the failure of the log or another one. A loop of plain go test comes
// first, and then takes turns with the simulation. A failure that the loop finds becomes the failure to look for. One
// pure function, plan.next, chooses each of these steps from the results so far.
//
// A log has no schedule, so "the same failure" means the same symptom at the same line, with the same message apart
// from its values.
//
//simvet:outside it reads a file and runs searches
package flaky
