// Package portable tests the implementation of the search that macOS and Windows use. On Linux, the build tag
// windtunnel_portable selects that implementation.
//
// The failure files in testdata were recorded by the Linux implementation, with `windtunnel test ./bugs --seed 1`.
// They count the points of the standard library, so record them again when CI gets another version of Go.
//
// Not promised: a pass on Linux or under Wine says nothing about the part of the overlay for macOS.
//
//simvet:outside its tests build and run programs
package portable
