// Package gotool has what windtunnel knows about the user's Go.
//
//	Releases  the supported releases
//	Build     the flags that windtunnel passes to the go command
//	Defaults  the flags that the user has in GOFLAGS
//
// It also runs the go command, and reads and writes its overlay files. It does not validate flags: the go command does.
//
//simvet:outside it runs the go command
package gotool
