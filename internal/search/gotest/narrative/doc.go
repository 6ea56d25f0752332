// Package narrative describes a run of a Go test for people: its delays and steps by lines of the source, and for a
// cluster its faults, statements, output and trace. It runs nothing.
//
// The steps of a report come from the run's log of operations, through four types. Type timeline merges the operations
// into events, one for each visit of a goroutine to a line. Type race finds the rivals of a delay: the events that
// overtake the delayed goroutine on the locks, channels and other objects that it uses. Type selection adds the events
// that lead to the failure. Type storyteller puts the result into words, ranks the steps, and marks the few that the
// short form of a report shows.
//
// The steps do not include reads and writes of ordinary variables, because the log does not record them.
//
//simvet:outside it reads the source of other programs
package narrative
