// Package eventkind has the kinds of events that incident records have from revision 1 on. Package core/incident has
// the earlier kinds, and gains no exported names.
//
// Gates record most of them. Managers report silent workers to the gate, and a client adds the loss of its gate.
// Package incidents turns them into faults. The texts are stored in results and ledgers, so they
// never change.
package eventkind

import "github.com/windtunnel/windtunnel/core/incident"

// Revision is the incident.Record.Revision that a gate of this version writes.
const Revision = 1

// The kinds of events. An idle worker runs no load of the job, but might have taken some over.
const (
	Queued         incident.Kind = "queued"           // a workflow waits for other jobs
	QueuedForCores incident.Kind = "queued for cores" // it waits for a datacenter that is absent or too small
	GateStalled    incident.Kind = "gate stalled"     // its process did not run
	GateLost       incident.Kind = "gate lost"        // the client has given it up, or it has forgotten the job
	WorkerSilent   incident.Kind = "worker silent"    // it has stalled or is cut off, and has not been given up
	IdleSilent     incident.Kind = "idle worker silent"
	IdleLost       incident.Kind = "idle worker lost"
	IdleLeft       incident.Kind = "idle worker left"
	NoWorkers      incident.Kind = "no workers" // a datacenter has lost its last worker
)
