// Package model is the reference model of the load tester: what a user must observe, given what was submitted and which
// faults happened.
//
// It knows nothing of how the roles work, and trusts no count that they note. Its inputs are what clients requested and
// were told (calls.go), what the target received (target.go), what was written to the ledger (ledger.go), and the
// faults (faults.go). At the end of a run, it compares them:
//
//	requests.go   the target received what was submitted: content, numbers and times, also after a change
//	result.go     every field of a result follows from the specification and from what the target received
//	loss.go       what a lost worker may have sent is bounded tightly, and another one continues
//	status.go     the same for statuses; list.go has lists of jobs and of kept results
//	admission.go  who may submit and see what, and budgets; change.go has changes of the load
//	ending.go     in a calm run, a job that could complete does; nothing ends too early
//	reasons.go    a job says why it fell short, and shows failed requests as they were
//	archive.go    the archive gets each job as it has ended; editions.go: no older node gets a job that it misreads
//	monitor.go    metrics and the gate's page show the cluster and its jobs as they are
//	pace.go       nothing starts, stops, ends or is forgotten too late; order.go: nothing starts out of turn
//
// A failure names the first event that contradicts a rule (event.go), and the inputs that led to it (history.go).
//
// The model does not ask the product for the right answer. It has its own rules for what follows from a specification
// (specification.go, placeholders.go). It uses the product's schedules and tallies as calculators, and checks their
// results in every run (arithmetic.go).
//
// Most rules hold under all faults. Those about exact times and complete outcomes need a run in which the model knows
// all that happened, and say which faults they tolerate. A run over TCP has no times.
package model
