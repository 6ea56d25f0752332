// Package cover measures the code coverage of a search, for tests and for the nodes of their clusters.
//
// go build -cover cannot do that: it ignores the overlay of a module's files, the code that writes its counters has
// scheduling points, and a process that is killed writes no counters. So this package uses the cover tool only to find
// the blocks. Each block then calls the patched runtime, which sets a byte in the memory that the process shares with
// its host.
//
//simvet:outside it runs the go command
package cover
