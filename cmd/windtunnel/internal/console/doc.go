// Package console is the input and output of a command: where it prints, how an interrupt reaches it, and how its
// error becomes an exit code.
//
// Text for people is sanitized, because messages contain names and errors of other users. The first interrupt asks a
// command to shut down, and the second one stops it at once.
//
//simvet:outside it serves a command on a real machine
package console
