// Package lines finds the lines of source that explain a failed run: where a task was delayed, which steps of other
// tasks overtook it, and which tasks still wait for something that has not happened.
//
// Shrinking has shown that the delays matter. Which steps and waiting tasks are listed beside them is a heuristic. The
// source is read when a report is written, and is left out if it does not match the binary.
//
//simvet:outside it reports on runs that have ended
package lines
