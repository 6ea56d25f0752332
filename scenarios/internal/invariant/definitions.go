package invariant

// Definition describes an invariant, for SCENARIOS.md.
type Definition struct {
	Name    string
	sees    view   // which of the gates' facts the invariant observes
	Applies string // the runs to which the invariant applies; "" means every run
	Rule    string
}

// The values of Definition.Applies, which limit an invariant to some kinds of cluster. A test plants a violation of
// each invariant in every kind to which it applies.
const (
	severalGates = "with several gates"
	withLedger   = "with a ledger"
	fromJobFile  = "to runs of a job file"
)

// Definitions has a row for each invariant. An invariant observes allFacts, or only the facts of the leading gate:
// leaderFacts as soon as the gate notes them, storedFacts once the ledger has stored them.
func Definitions() []Definition {
	return []Definition{
		{Conservation, storedFacts, "",
			"Each request that reached the target is counted, or lies within the result's bound for lost workers."},
		{Once, storedFacts, "",
			"Each entry of a worker is applied at most once, and in order."},
		{WholeSnapshots, storedFacts, "",
			"Reads of a job's statistics are linearizable with its merges."},
		{LateEntries, storedFacts, "",
			"A late entry is counted as late, and reaches clients in a revised window or as unwindowed."},
		{NoStrayLoad, leaderFacts, "",
			"A worker sends requests only for an open attempt that it has accepted, and while its lease lasts."},
		{Capacity, leaderFacts, "",
			"A manager allocates each core once and frees it, and its level follows from how full its queues are."},
		{NoDoubleBooking, storedFacts, "",
			"A worker runs no more load than it has cores, and each term of a datacenter has one leader."},
		{Quantiles, storedFacts, "",
			"Quantiles are within the sketch's error of the true latencies, and each unsent request has a reason."},
		{NoPushUnderReject, leaderFacts, "",
			"A level spaces the periodic pushes, none starts at REJECT, and held windows follow when the level falls."},
		{CallbackIsolation, leaderFacts, "",
			"A slow callback delays no other subscription of its client."},
		{Duplicates, storedFacts, "",
			"A repeated result of a datacenter counts as a duplicate, and a contradicting one as a conflict."},
		{AggregateOnce, storedFacts, "",
			"A workflow is aggregated once, and each revision adds a datacenter."},
		{TerminalState, storedFacts, "",
			"A job ends in one state, which all its results have."},
		{ClientOrder, storedFacts, "",
			"A client gets each push once and in order, or is notified of the gap."},
		{PushLog, storedFacts, "",
			"What clients read of a job's pushes is linearizable with what the gate appends."},
		{OneKeyOneJob, storedFacts, "unless teams share a key",
			"An idempotency key names one job for as long as the gate must remember it."},
		{OneOutcome, storedFacts, "",
			"An accepted cancel stops the load and ends the job as CANCELLED, and all nodes agree on that."},
		{DependenciesFirst, storedFacts, "",
			"A workflow starts only after the workflows on which it depends have completed."},
		{Together, leaderFacts, "",
			"Workflows of a job that wait for the same workflows start at the same time."},
		{AsSubmitted, leaderFacts, "",
			"A job has the owner, priority, order, datacenters and limits with which it was submitted."},
		{JobRegistry, storedFacts, "unless a gate restarts without a ledger",
			"Submissions, cancels and reads of a job's state are linearizable."},
		{NoResidue, leaderFacts, "",
			"After its retention time, no node keeps data or tasks of a job that has ended."},
		{Liveness, leaderFacts, "",
			"After the faults, each job ends in time and as its scenario expects, and its clients learn that."},
		{SingleOwner, allFacts, severalGates,
			"The ledger takes no write of a gate after another gate has begun to lead."},
		{Reference, allFacts, "",
			"What clients are told agrees with what they have submitted and the target has received."},
		{StatesEnd, allFacts, "",
			"No node stays in a transient state, such as stopping or standing by, once its reason is gone."},
		{RestoredAsStored, allFacts, "",
			"A gate or manager that continues a job begins with what its predecessor had stored."},
		{StoredFirst, allFacts, withLedger,
			"No other node learns of a decision of the gate before the ledger has it."},
		{SameDeadline, allFacts, "",
			"The time left until a deadline, and the elapsed time of a plan, are true when a message is sent."},
		{SameResult, storedFacts, "in mild runs",
			"A job that nobody cancels completes. No worker is lost, and each request counts once, in its own window."},
		{TrueVerdict, allFacts, fromJobFile,
			"The range and the verdict of each threshold, the load and the exit code agree with the target's log."},
		{LoadStops, storedFacts, "",
			"Load ends with its workflow, and in time after an interrupt or `or abort`, with any ledger and clocks."},
		{ResultsStored, allFacts, "to gates that store results",
			"A result is stored, in the ledger or named in the gate's error. No job is accepted while storing fails."},
	}
}

// GateDefinitions returns further checks, for the gate's rules about admitting and starting jobs. Their names are the
// keys of their failures.
func GateDefinitions() []Definition {
	return []Definition{
		{Name: InTurn, Rule: "Waiting jobs start by priority, by their clients' turns and in the order of acceptance."},
		{Name: Bounded, Rule: "A gate accepts and keeps no more jobs than its configuration allows."},
	}
}

// viewOf returns which facts an invariant observes. An observer without a Definition, such as Truth (the record of what
// has reached the target), gets storedFacts.
func viewOf(name string, definitions []Definition) view {
	for _, d := range definitions {
		if d.Name == name {
			return d.sees
		}
	}
	return storedFacts
}
