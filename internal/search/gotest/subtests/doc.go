// Package subtests takes a suite apart: a test whose subtests are tests of their own, as with testify. A [List] finds
// the subtests by running the suite. [Only] selects some of them, and [TryInSuite] checks that the failure of one
// does not come from the absence of the others.
//
// That check proves only a failure. If it does not repeat one, the subtest depends on the others, or the failure needs
// random numbers that the attempts have not drawn.
//
//simvet:outside it runs test binaries
package subtests
