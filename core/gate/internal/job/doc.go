// Package job is the life of a job at its gate, as a value: Job.Step takes an event, changes the job and returns what
// is to be done. It has no tasks, locks, network or ledger. Package gate drives it, and docs/architecture.md has what
// each event does in each stage as a table. Read step.go first, then job.go.
//
//	step.go       the events, and what a step knows of the world; effects.go has what it returns
//	job.go        the state, which is what the ledger holds; stage.go has how far a job and a workflow are
//	workflow.go   workflows wait for others; values.go has the values that those provide
//	start.go      gets the splits of all datacenters, then opens all attempts
//	results.go    datacenters' results; statements.go decides which of two holds
//	decide.go     when a workflow and its job have ended; ending.go has how
//	deadline.go   deadlines, their extensions, and workflows that are stuck
//	cancel.go     ends a job early; retention.go keeps one that has ended
//	successor.go  a worker is lost; adopt.go: a manager is lost; restore.go: the gate is lost
//	view.go       what clients see
//
// A job's load is divided three times. Each workflow has an equal share in each datacenter; the datacenter's manager
// splits the share into shards; a shard is run by one attempt at a time, on one worker. Only the gate opens and closes
// attempts, and only entries of an open attempt count.
//
// # When the gate dies
//
// Everything that a step promises to anybody is in Effects.Promise, which the driver holds back until the ledger has
// the state after that step. So the next gate, which restores some stored state, knows everything that was promised.
// What it does not know has not happened for anybody else: clients repeat their requests, and workers the entries that
// were not marked as durable. Promises that were stored may not have been sent, so Resume sends them again, and all of
// them are harmless twice. The one exception is Effects.Stops: load is stopped also while the ledger cannot be written,
// and the next gate learns of that from the datacenters. Without a ledger the job dies with its gate.
//
// # When a manager dies
//
// Its workers continue, and the job does nothing until another manager registers for the datacenter. That one knows no
// jobs: ManagerReplaced sends it the splits and open attempts of all shares without a complete result, and the end if
// there is one. Requests and splits of its predecessor are refused from then on. If no manager comes, the workflow is
// decided without the datacenter, after the result wait or at the deadline; a later result becomes a revision.
//
// # When a worker dies
//
// Its manager has the attempt closed. The accounting then bounds what the worker may have sent unreported, and the
// job's policy decides: a successor runs the rest of the shard's plan from the present moment, or the job continues
// without it, or fails. A share is whole once its manager's result names the current attempts, and each of them has its
// final entry or is closed. A worker that was only cut off may report its counts later, which revises the result.
package job
