// Package portable tests the search of macOS and Windows. On Linux, the build tag windtunnel_portable selects it.
//
// The failure files in testdata were recorded by the search of Linux, with `windtunnel test ./bugs --seed 1`.
//
//simvet:outside its tests build and run programs
package portable
