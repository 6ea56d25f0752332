// Package equivalence decides whether requests that were sent concurrently, or repeated after faults, had the effect of
// the same requests sent one by one.
//
// A Run has the tables before and after the requests, and the responses. Two correct runs are seldom equal, because
// each draws fresh values: IDs from sequences, random tokens and times. A Reference is a serial run in which these are
// marked, cell by cell. It learns them from repetitions of the same order: one whose sequences are shifted shows which
// numbers come from which sequence, and plain ones show what is random. A value that no repetition changes is compared
// exactly.
//
// Reference.Compare looks for a pairing of rows and one renaming of IDs and tokens under which a run equals the
// reference. The renaming is one-to-one, holds across tables and responses, and never turns a fresh value into NULL or
// into a value from before the requests. Times are not renamed, because equal times are a coincidence: two times match
// if they have the same distance from the clocks of their runs, up to the time that the requests took.
//
// Check chooses the serial orders and repetitions that a verdict needs. Nothing here does I/O or reads a clock: the
// caller supplies the runs.
//
// Two times may differ by a further 250 ms, or by a second if they are in whole seconds. If serial runs show that
// chance or background work sets a column, its times may differ by the whole run. A value that is computed from an ID,
// such as a hash, is not renamed, and neither is the hidden rowid of SQLite: the user must ignore such columns.
//
//simvet:outside it judges runs after they have ended
package equivalence
