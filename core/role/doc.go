// Package role contains what the roles of the control plane share: gate, manager, worker and client.
//
//	commands.go      a queue of functions for the task that owns a role's state
//	shutdown.go      the state of a node's shutdown
//	registration.go  how long to wait for the response to a registration
//	contact.go       logs when the peer that a role depends on cannot be reached
//	counters.go      formats counters for the log
//
// Each role has one task that owns its state. Receivers, timers and calls run in their own tasks and pass their
// results to the owner as Commands, so the state needs no lock, and every decision is made in one place, in an
// order that a trace shows.
package role
