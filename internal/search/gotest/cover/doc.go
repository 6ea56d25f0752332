// Package cover measures the code coverage of a search, for tests and for the nodes of their clusters.
//
// go build -cover cannot do that: it ignores the overlay of a module's files, its counters are written by code that has
// points of the schedule, and a process that is killed writes none. So the cover tool only finds the blocks here. Each
// then calls the patched runtime, which sets a byte in the memory that the process shares with its host.
//
//simvet:outside it runs the go command
package cover
