// Package protocol holds the messages of the control plane. It is pure data: every message is a struct
// with one Fields method (package wire), and there is no logic here.
//
// The messages in the life of a job, with sender, receiver, method, content and response:
//
//	client  -> gate    job.submit        a job, idempotent by key        response: its id
//	client  -> gate    job.subscribe     request for pushes after n      response: the last number
//	gate    -> client  client.push       numbered pushes                 response: the last one taken
//	client  -> gate    job.status        request for the status          response: a snapshot
//	client  -> gate    job.list          request for the newest jobs     response: their states
//	client  -> gate    result.list       request for kept results        response: their main figures
//	client  -> gate    result.file       request for one of them         response: a part of the file
//	client  -> gate    job.cancel        request to cancel               response: whether it will be
//	client  -> gate    job.change        another rate, or a pause        response: the workflows it affects
//	manager -> gate    manager.register  datacenter, boot id, cores      response: the gate's boot id
//	manager -> gate    manager.heartbeat level, free cores               response: the gate's boot id
//	manager -> gate    manager.stops     kept stops, or interim totals   response: new and settled ones
//	worker  -> manager worker.register   node, incarnation, cores        response: the manager's level
//	worker  -> manager worker.heartbeat  reading of its clock            response: the manager's level
//	manager -> worker  worker.stops      cancellations, with a refusal   one way
//	gate    -> manager workflow.dispatch a workflow's share              response: its split into shards
//	gate    -> manager attempt.open      attempts to run, plan changes   acknowledged
//	gate    -> manager job.adopt         state of the previous manager   acknowledged
//	gate    -> manager job.extend        a later deadline                acknowledged, and relayed as
//	manager -> worker  attempt.extend                                    acknowledged
//	manager -> worker  attempt.run       one attempt of one shard        response: it runs, or has ended
//	worker  -> manager worker.report     entries, or interim totals      one way
//	manager -> gate    manager.relay     reports, unmerged               one way
//	gate    -> manager gate.marks        durable, want, closed           one way, and relayed to workers as
//	manager -> worker  worker.marks                                      one way
//	worker  -> manager attempt.ended     an attempt made its last entry  acknowledged
//	worker  -> manager attempt.refused   counts at a close               acknowledged, and relayed as
//	manager -> gate    stream.refused                                    acknowledged
//	manager -> gate    stream.close      a worker is dead                response: where it was closed
//	manager -> gate    attempt.next      request for a successor         response: the attempt's number
//	manager -> gate    workflow.result   the datacenter's statement      acknowledged
//	gate    -> manager job.end           the job has ended, or will      acknowledged
//	manager -> worker  attempt.stop      request to stop the load        acknowledged
//
// A stop is a cancellation that is not in the ledger yet; it is settled once a leading gate says so. A mark says up to
// which entry a stream is durable, from which entry the gate wants it again, or that the gate has closed it. The worker
// of a closed stream sends its total counts in attempt.refused.
//
// Every message about a job that a gate sends carries the gate's fencing token for it; lower tokens are
// refused. A request may arrive twice (it is sent again after a broken connection), so each handler is
// idempotent by the IDs in it. The counts of a stream are sent only in entries: a result holds none.
//
// # Upgrades
//
// A node skips the fields that it does not know, so a field's number keeps its meaning, and a new field gets a new
// number. A node of the last release would thus ignore what is new in a job, and send the wrong load. Nodes therefore
// report the edition (version) of jobs that they understand, and a job that needs a later edition is refused.
//
// A registration may arrive after its sender has crashed. So a worker or a manager replaces another process of its name
// only after it has responded to a call of node.ping. No node implements that method: the error that it returns proves
// that it is alive.
//
// docs/reference/glossary.md defines the terms. A gap is a range of pushes that were dropped before a client had them,
// and a boot ID distinguishes two processes of one name.
package protocol
