// Package manager runs one datacenter: it registers workers, allocates their cores to shares of workflows, relays
// their reports, and reports to the gate how each share ended.
//
//	standing.go   the states of a manager towards the gate, and their transitions
//	attempt.go    the states of an attempt, and their transitions
//	health.go     registers workers, tracks their heartbeats, gives them up
//	displaced.go  refuses worker processes whose name a newer process has taken
//	dispatch.go   splits a share over workers, and opens it for the gate
//	run.go        runs an attempt
//	relay.go      relays reports to the gate unmerged, and marks to the workers
//	ending.go     ends, gives up and closes attempts; ends jobs
//	successor.go  has another worker run the remainder of a closed attempt
//	adopt.go      adopts the jobs of an earlier manager
//	standby.go    waits while another manager leads the datacenter
//	sync.go       waits until all adoptions are complete; stops load that belongs to no job
//	extend.go     extends deadlines
//	change.go     passes changes of plans on to the workers
//	leave.go      shuts the manager down
//	result.go     sends the result of a share until the gate has it
//	gate.go       sends heartbeats to the gate
//
// Tasks and what they own:
//
//	rpc        receives requests, and queues them for the manager's task
//	manager    owns workers, jobs and the relay buffer
//	relay      sends one relay at a time, so that the buffer's fill shows how far the gate is behind
//	gate       registers and sends heartbeats
//	leave      waits until shutdown is requested
//	ping       checks that a worker is alive before it displaces another process of its name
//	run/, close/, next/, extend/, stop/, stray/, result/   one call each, repeated until it gets a response
//
// A manager has no state that must survive it: whether an entry counts does not depend on the manager, and no entry
// is lost when the manager forgets it. It merges nothing, because the merged entries of a manager that died could
// not be separated again. It is authoritative for one thing only: the allocation of cores.
package manager
