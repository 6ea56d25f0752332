// Package verdict decides how a run of a test has ended. It is a pure function of the records that the patched runtime
// and the patched package testing have written (package records). What the test has printed may be quoted in a message,
// but it decides neither whether the run has failed, nor how, nor the key of the failure. There are two exceptions:
//
//   - The printed report of a data race says which of the recorded frames is the access.
//   - plain.go looks for a known failure in the output of plain go test, which has no records.
//
// The first of these that applies is the failure of a run:
//
//  1. a broken invariant or assertion
//  2. the end of a node
//  3. a data race, or a crash in the code under test
//  4. the first failed check of the test; a later deadlock, or a crash of the test's own code, may follow from it
//  5. a run that does not end, a deadlock, a crash of the test's own code, or a call of os.Exit
//  6. goroutines that are left
//
// [Identity] says whether two failures are the same, and [Stored] applies that to the failure of a file.
//
//simvet:outside it describes other processes
package verdict
