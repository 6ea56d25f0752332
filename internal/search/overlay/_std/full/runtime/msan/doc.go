// Added to package msan by windtunnel: C code sleeps and reads the clock in virtual time.

// Package msan holds that code. The files here define functions of libc, so only programs with C code of their
// own may have them. An overlay cannot add a package to Go 1.25. This one is empty without -msan, and
// Overlay.ForPackages makes those programs import it.
package msan
