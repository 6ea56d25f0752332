// Package lines finds the lines of source behind a failed run: where a task was delayed and what overtook it,
// and who still waits for something that has not happened.
//
// Shrinking has shown that the delays matter. Which steps and waiting tasks are listed beside them is a heuristic.
// The source is read when a report is written, and is left out if it no longer fits the binary.
//
//simvet:outside it reports on runs that have ended
package lines
