// Package worker runs load and reports exactly what it did.
//
//	requests.go    handles the manager's messages: run, stop, extend, marks
//	attempt.go     one attempt: its engine, its check before each send, its end; attempt_state.go has its states
//	provided.go    the values that are extracted from the target's responses, such as a login token
//	tombstones.go  remembers what has ended, and how
//	report.go      turns each window's statistics into an entry, and sends the entries in batches
//	attempt_end.go reports an attempt's end to the manager, and repeats the call until it gets a response
//	heartbeat.go   registration and heartbeats; managers.go has the datacenter's managers, one of which leads
//	leave.go       shutdown, on request or because another worker has its name
//
// Tasks and what they own:
//
//	rpc             receives requests, and queues them for the streams task
//	streams         owns the attempts and their outboxes; wakes when a window is over
//	report          sends one report at a time, so that a slow connection does not delay the streams task
//	heartbeat       registers, and records when the last acknowledged heartbeat was sent
//	leave           waits until shutdown is requested
//	attempt/STREAM  runs one attempt's engine, which generates the load while the worker's lease is valid
//
// A worker stops its load by itself when no manager has replied for the manager's Config.Dead plus Config.Grace,
// because another worker may have replaced it. This is its lease. It measures that time on its own monotonic clock,
// from the sending of the last acknowledged heartbeat, and checks it in the same step that releases a request. Load
// that was stopped this way never continues: its last entry is not final, and once all entries are durable, or the
// stream is closed, another worker may run the rest of the attempt's plan. The worker keeps its measurements until the
// gate has them, the gate reports that it will never take them, or their retention is over. A worker that restarts
// does not resume any earlier attempt.
package worker
