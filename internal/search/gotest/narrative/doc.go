// Package narrative describes a run of a Go test for people: its delays and steps by lines of the source, and for a
// cluster its faults, statements, output and trace. It runs nothing.
//
// The steps of a report come from the run's log of operations. A timeline merges the operations into events, one for
// each visit of a goroutine to a line. A race finds the rivals of a delay: the events that overtake the delayed
// goroutine on the locks, channels and other objects that it uses. A selection adds what leads to the failure, and a
// storyteller puts the result into words. The storyteller ranks the steps, and marks the few that the short form of a
// report shows.
//
// Not promised: that the steps include an access to plain memory, which no log has.
//
//simvet:outside it reads the source of other programs
package narrative
