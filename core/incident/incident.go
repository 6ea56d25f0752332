// Package incident defines the record that a gate keeps of each job: its cluster, the settings that decide how it
// recovers, and what has happened to it. `windtunnel sim --incident` turns the record into a scenario.
//
// A record has numbers, and the names of datacenters and workers. It contains no data from requests or responses, and
// no text of an error or a reason. It is encoded by package wire in messages and ledgers, and as JSON in results.json.
package incident

import (
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

const (
	// Version is the version of the format. New fields and new kinds of events raise only Record.Revision.
	Version = 1
	// MaxEvents bounds the events of a record.
	MaxEvents = 64
)

// Millis is a duration, or a time since the job was accepted, in milliseconds.
type Millis int64

// MillisOf rounds a duration up to milliseconds.
func MillisOf(d time.Duration) Millis { return Millis((d + time.Millisecond - 1) / time.Millisecond) }

// Duration converts m to a time.Duration.
func (m Millis) Duration() time.Duration { return time.Duration(m) * time.Millisecond }

// Record is what a gate knows about the circumstances of a job.
type Record struct {
	Version uint32 `json:"version" jsonschema:"of this record's format: 1"`
	Started Millis `json:"started_ms" jsonschema:"when the load began, since the job was accepted; 0: never"`
	Durable bool   `json:"durable,omitempty" jsonschema:"the gate has a ledger"`
	Lease   Millis `json:"lease_ms,omitempty" jsonschema:"of gates that share their ledger"`

	// These are the job's settings; see protocol.JobSpec. ResultWait is the wait for other datacenters after the first
	// result. Stuck is how long load may make no progress. Extensions is how often the deadline may be extended, and
	// Extension the length of the first extension.
	Deadline    Millis `json:"deadline_ms"`
	ResultWait  Millis `json:"result_wait_ms"`
	Stuck       Millis `json:"stuck_ms"`
	Window      Millis `json:"window_ms"`
	Extensions  uint32 `json:"extensions,omitempty"`
	Extension   Millis `json:"extension_ms,omitempty"`
	LostWorkers string `json:"lost_workers" jsonschema:"as in the job file"`

	Workflows   []Workflow   `json:"workflows"`
	Datacenters []Datacenter `json:"datacenters" jsonschema:"as they were when the load began"`
	Events      []Event      `json:"events,omitempty" jsonschema:"at most 64"`
	Omitted     uint32       `json:"omitted_events,omitempty" jsonschema:"that did not fit"`
	Partial     bool         `json:"partial,omitempty" jsonschema:"an earlier gate had the job, and kept no record"`

	Revision uint32 `json:"revision,omitempty" jsonschema:"1: it has the queue, stalls, and the fields below"`
	Planned  uint64 `json:"planned,omitempty" jsonschema:"arrivals of the whole job"`
	Sent     uint64 `json:"sent,omitempty" jsonschema:"arrivals that are counted as sent"`
	Complete bool   `json:"complete,omitempty" jsonschema:"the job has ended, and every arrival is accounted for"`
}

// Fields implements wire.Message.
func (r *Record) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &r.Version)
	wire.Int(c, 2, &r.Started)
	c.Bool(3, &r.Durable)
	wire.Int(c, 4, &r.Lease)
	wire.Int(c, 5, &r.Deadline)
	wire.Int(c, 6, &r.ResultWait)
	wire.Int(c, 7, &r.Stuck)
	wire.Int(c, 8, &r.Window)
	wire.Enum(c, 9, &r.Extensions)
	wire.Int(c, 10, &r.Extension)
	c.String(11, &r.LostWorkers)
	wire.List(c, 12, &r.Workflows)
	wire.List(c, 13, &r.Datacenters)
	wire.List(c, 14, &r.Events)
	wire.Enum(c, 15, &r.Omitted)
	c.Bool(16, &r.Partial)
	wire.Enum(c, 17, &r.Revision)
	c.Uint64(18, &r.Planned)
	c.Uint64(19, &r.Sent)
	c.Bool(20, &r.Complete)
}

// Workflow is the size of one workflow of the job.
type Workflow struct {
	Duration Millis   `json:"duration_ms"`
	Arrivals uint64   `json:"arrivals,omitempty" jsonschema:"planned requests or iterations"`
	Users    uint64   `json:"users,omitempty" jsonschema:"of a closed model"`
	Cores    uint32   `json:"cores" jsonschema:"in each datacenter"`
	After    []uint64 `json:"after,omitempty" jsonschema:"the workflows that it waits for, counted from 0"`
}

// Fields implements wire.Message.
func (w *Workflow) Fields(c *wire.Coder) {
	wire.Int(c, 1, &w.Duration)
	c.Uint64(2, &w.Arrivals)
	c.Uint64(3, &w.Users)
	wire.Enum(c, 4, &w.Cores)
	c.Uint64s(5, &w.After)
}

// Datacenter is the size of a datacenter and the settings of its manager. An unreported setting is 0.
type Datacenter struct {
	Name        string `json:"name"`
	Workers     uint32 `json:"workers"`
	Cores       uint32 `json:"cores" jsonschema:"of all workers"`
	Heartbeat   Millis `json:"heartbeat_ms"`
	Dead        Millis `json:"dead_ms"`  // a silent worker counts as dead after this time
	Grace       Millis `json:"grace_ms"` // added to Dead before a worker's attempts are given up
	GateTimeout Millis `json:"gate_timeout_ms"`
}

// Fields implements wire.Message.
func (d *Datacenter) Fields(c *wire.Coder) {
	c.String(1, &d.Name)
	wire.Enum(c, 2, &d.Workers)
	wire.Enum(c, 3, &d.Cores)
	wire.Int(c, 4, &d.Heartbeat)
	wire.Int(c, 5, &d.Dead)
	wire.Int(c, 6, &d.Grace)
	wire.Int(c, 7, &d.GateTimeout)
}

// Kind says what an event is. A reader must expect kinds that it does not know.
type Kind string

// The kinds of events in every record. Later revisions have more.
const (
	GateReplaced     Kind = "gate replaced" // by a restart or a failover
	GateStopped      Kind = "gate stopped"  // its shutdown was requested
	LedgerFailed     Kind = "ledger failed"
	ManagerRestarted Kind = "manager restarted" // on the same machine and address
	ManagerReplaced  Kind = "manager replaced"  // by a standby
	ManagerStopped   Kind = "manager stopped"   // its shutdown was requested
	ManagerSilent    Kind = "manager silent"
	WorkerLost       Kind = "worker lost"
	WorkerRestarted  Kind = "worker restarted" // another process has taken its name
	WorkerLeft       Kind = "worker left"      // it was shut down, and has handed its load over
	WorkerCutOff     Kind = "worker cut off"   // it got no responses, has stopped its load, and is back
	WorkerReturned   Kind = "worker returned"  // it was lost, but has reported its counts
	SuccessorOpened  Kind = "successor opened"
	Throttle         Kind = "THROTTLE" // this and the next two: the backpressure levels
	Batch            Kind = "BATCH"
	Reject           Kind = "REJECT"
	Cancelled        Kind = "cancelled"
	RateChanged      Kind = "rate changed"
	Paused           Kind = "paused"
	Resumed          Kind = "resumed"
)

// The kinds of events from revision 1 on. An idle worker runs no load of the job, but could have taken over load from a
// lost worker.
const (
	Queued         Kind = "queued"           // a workflow waits for other jobs
	QueuedForCores Kind = "queued for cores" // a workflow waits for a datacenter that is absent or too small
	GateStalled    Kind = "gate stalled"     // its process did not run
	GateLost       Kind = "gate lost"        // the client has given up on the gate, or the gate forgot the job
	WorkerSilent   Kind = "worker silent"    // it has stalled or is cut off, and has not been given up
	IdleSilent     Kind = "idle worker silent"
	IdleLost       Kind = "idle worker lost"
	IdleLeft       Kind = "idle worker left"
	NoWorkers      Kind = "no workers" // a datacenter has lost its last worker
)

// Event is something that has happened to a job. The loss of a node lasts from its last sign of life until it was
// replaced or given up.
type Event struct {
	Kind       Kind   `json:"kind" jsonschema:"such as: worker lost"`
	From       Millis `json:"from_ms" jsonschema:"since the job was accepted; of a lost node, its last sign of life"`
	Until      Millis `json:"until_ms"`
	Ongoing    bool   `json:"ongoing,omitempty" jsonschema:"it had not ended when the record was taken"`
	Datacenter string `json:"datacenter,omitempty"`
	Worker     string `json:"worker,omitempty"`
	Workflow   uint32 `json:"workflow,omitempty" jsonschema:"counted from 0"`
	Shard      uint32 `json:"shard,omitempty"`
	Attempt    uint32 `json:"attempt,omitempty"`
}

// Fields implements wire.Message.
func (e *Event) Fields(c *wire.Coder) {
	c.String(1, (*string)(&e.Kind))
	wire.Int(c, 2, &e.From)
	wire.Int(c, 3, &e.Until)
	c.Bool(4, &e.Ongoing)
	c.String(5, &e.Datacenter)
	c.String(6, &e.Worker)
	wire.Enum(c, 7, &e.Workflow)
	wire.Enum(c, 8, &e.Shard)
	wire.Enum(c, 9, &e.Attempt)
}
