// Package opslib adds package sim/ops to a build, for tests in a module that does not require windtunnel.
//
// The library is a copy of the source that the command embeds. An overlay puts it into the standard library, under
// another import path. Two kinds of tests use it: the tests that --types generates, and drafts. A draft is a test file
// that a user keeps, with a build constraint that hides it from the go command.
//
// A test with this library cannot import other packages of windtunnel.
//
//simvet:outside it reads and writes the files of a build
package opslib
