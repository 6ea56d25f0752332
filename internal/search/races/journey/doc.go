// Package journey derives concurrent checks of a web service from a sequential journey, for `windtunnel races`.
//
// A journey is a workflow of a job file. It runs once, and what each step asks of the databases is its Effect. Plan
// turns the effects into groups: requests that are sent at the same time, or one that is repeated under faults. Each
// group is a test for package gotest/search, which finds, shrinks, records and replays its failures.
//
// The tests belong to the program in the folder driver. The command builds it from windtunnel's own source, so the
// module of the service does not have to require windtunnel. The driver reads a Spec, starts the service and its
// databases with package sim/cluster, and judges each group with package servicecheck.
//
//simvet:outside it describes requests to real programs
package journey
