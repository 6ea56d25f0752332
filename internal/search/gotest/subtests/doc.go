// Package subtests splits a suite into its subtests. A suite is a test whose subtests are independent tests, as with
// testify. A [List] finds the subtests by running the suite. [Only] selects some of them, and [TryInSuite] checks that
// the failure of one subtest is not caused by the absence of the other subtests.
//
// That check can only confirm a failure. If it does not repeat the failure, either the subtest depends on the other
// subtests, or the failure needs random numbers that the attempts have not drawn.
//
//simvet:outside it runs test binaries
package subtests
