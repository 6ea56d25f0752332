// Package job is the state machine of a job at its gate: Job.Step takes an event, changes the job and returns what is
// to be done. It has no tasks, locks, network or ledger. Package gate is its driver. docs/internals/architecture.md has
// a table of what each event does in each stage. Read step.go first, then job.go.
//
//	step.go       the events, and what a step knows of the world; effects.go has what it returns
//	job.go        the state, which is what the ledger holds; stage.go has the life cycles
//	workflow.go   workflows wait for others; values.go has the values that they pass on
//	start.go      asks each datacenter's manager to split its share into shards, then opens all attempts
//	results.go    datacenters' results; statements.go decides which of two results is kept
//	decide.go     when a workflow and its job have ended; outcome.go decides with which outcome
//	deadline.go   deadlines, their extensions, and workflows that are stuck
//	change.go     changes the rate of running workflows, or pauses them
//	cancel.go     ends a job early; retention.go keeps an ended job for a while
//	successor.go  a worker is lost; adopt.go: a manager is lost; restore.go: the gate is lost
//	view.go       what clients see; record.go keeps what has happened to the job, for the simulator
//
// A job's load is divided three times. Each workflow has an equal share in each datacenter; the datacenter's manager
// splits the share into shards; a shard is run by one attempt at a time, on one worker. Only the gate opens and closes
// attempts, and only entries of an open attempt count.
//
// # When the load is changed
//
// A change is added to the plans of workflows, and takes effect one heartbeat later. It reaches the managers with
// every protocol.Open, Adopt and NextOpened message, so it is retried like these. A worker that learns of it late skips
// the arrivals that it has missed, or waits for the new plan. Its entries say which changes it follows. If it is lost
// before it has confirmed a change, the accounting allows for the earlier plan, and its successor skips the arrival
// numbers that the lost worker may have used.
//
// # When the gate dies
//
// Everything that a step promises to anybody is in Effects.Promise, which the driver holds back until the ledger has
// the state after that step. A ledger refuses the writes of a gate once another has claimed it, so the next gate, which
// restores some stored state, knows everything that was promised. Whatever that gate does not know was never confirmed
// to anybody: clients repeat their requests, and workers resend the entries that were not marked as durable. Promises
// that were stored may not have been sent. The events Resume and ManagerReplaced repeat them (every manager is new to
// the next gate), and all of them are idempotent. Only Effects.Stops does not wait for the ledger: load is stopped also
// while the ledger cannot be written, and the next gate learns of that from a datacenter that got the stop. Without a
// ledger the job dies with its gate.
//
// # When a manager dies
//
// Its workers continue, and the job does nothing until another manager registers for the datacenter. ManagerReplaced
// sends the new manager the splits and attempts of all shares without a complete result, and the job's end if it has
// ended. From then on the predecessor cannot split shares or close and open attempts; its entries and results still
// count. If no manager comes, a start waits for it in the queue, or has its share refused if the dispatches had begun
// and stay unanswered. A running workflow is decided without the datacenter: see Job.overdue. A result that arrives
// later becomes a revision of the job's result.
//
// # When a worker dies
//
// Its manager has the attempt closed, and the accounting bounds what the worker may have sent unreported. By default
// (LostRedispatch) a successor runs the rest of the shard's plan from the present moment. The manager requests it only
// once the worker has certainly stopped; a worker that is partitioned from its manager stops by itself. With
// LostDegrade the job continues without that load, and with LostFail it fails. A worker that was only cut off may
// report its counts later.
package job
