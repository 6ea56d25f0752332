// Package portable tests the search of macOS and Windows. On Linux, the build tag windtunnel_portable selects it.
//
// The failure files in testdata were recorded by the search of Linux, with `windtunnel test ./bugs --seed 1`.
// They count the points of the standard library, so record them again when CI gets another version of Go.
//
// Not promised: a pass on Linux or under Wine says nothing about the part of the overlay for macOS.
//
//simvet:outside its tests build and run programs
package portable
