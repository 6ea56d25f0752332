// Package loadcmd has the commands of the load tester: run, init, report, follow, status, set, cancel, list, results,
// compare and target.
//
// Each command is a struct of flags with a Run method. It parses flags and prints; the libraries are in
// internal/loadtest.
//
//simvet:outside it serves a command on a real machine
package loadcmd
