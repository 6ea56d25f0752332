// Package gotool has what windtunnel knows about the user's Go: the supported releases and their syntax, how to run the
// go command, its flags, and its overlay files. It uses only the standard library.
//
//simvet:outside it runs the go command
package gotool
