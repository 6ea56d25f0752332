// Package logstore keeps records in a write-ahead log, and shows how to find out what a loss of power does to a store.
//
//	Store    the store: Put returns when a record survives whatever happens
//	Bug      a mistake that real stores have had, which can be reintroduced
//
// A record is appended to the log and synced. When the log has become long, all records go to a new snapshot, which
// replaces the old one, and the log begins again. Open reads the snapshot and then the log.
//
// The tests run the command cmd/logstore under cluster.Store, a check that cuts the power and looks for lost records:
//
//	windtunnel test ./examples/logstore
//
// With a bug, the check finds the moment at which the power has to fail, and what the disk has to lose.
//
//simvet:outside it is an ordinary program
package logstore
