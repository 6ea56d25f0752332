// Package account describes a run of a Go test for people: its delays and steps by lines of the source, and for a
// cluster its faults, statements, output and trace. It runs nothing.
//
//simvet:outside it reads the source of other programs
package account
