// Package sim simulates a whole cluster on one thread, reproducibly.
//
// In a test, use [github.com/windtunnel/windtunnel/sim/simtest]: it runs a World under many schedules, and shrinks and
// replays what fails.
//
// A World owns the time, the choices and all nodes. A step resumes one ready task until it waits; between
// steps nothing else runs. The schedule decides which task runs, how long a delay is, and which fault occurs.
// The same schedule and the same binary produce the same trace.
//
//	World     the whole simulation; it runs once
//	Node      a simulated process: boot(env), then its tasks, until it crashes; Restart boots it again
//	task      what runs on a node; it is atomic between two interleaving points (package core lists them)
//	workload  the tasks that determine the length of a run: it ends when they have ended. All others are servers
//	link      one direction between two nodes: latency, loss, bandwidth, a queue; held, cut, partitioned
//	rule      judges packets before their link does; in a chain, the first that decides wins
//	nemesis   draws faults as episodes on links and nodes (World.Inject), and heals them at its end.
//	          With FaultCore, some nodes are then lost for good, and the rest must work without them
//	rare      a branch of the program that its nodes take in some runs only (core.Env.Rare, Config.Rare)
//	choice    a decision of the simulation, made by one choice.Chooser and identified by a key
//	trace     the events of a run, hashed as they happen: the hash identifies the run
//
// Time is virtual: it jumps to the next scheduled event. A task that becomes ready may be late (a stall, as
// on a slow CPU). Among the tasks that are ready at the same time, the order is decided by drawn ranks,
// or by the chooser's Picker if it has one. If every answer is 0, the run has no faults: tasks run first
// come, first served, nothing is late, and nothing is lost.
//
// A run fails when a check calls [World.Fail], or when a task panics or exits. It also fails when the World detects
// that nothing is scheduled any more, that tasks wait for each other's locks, that a workload task waits too long,
// or that time does not advance. Every failure has a key that is the same in every run in which it occurs.
//
// A task that blocks natively - on a channel, in a system call, in an endless loop - hangs its World. After
// five seconds on the real clock (Config.StepLimit) a watchdog gives up the World, and Run returns a Failure
// that names the task.
//
// A run also fails if a goroutine other than a task calls the Env, if a task waits under a deadline of the machine's
// clock, and under go test -race for a data race between its tasks.
//
// sim does not promise the same trace from another build of the program. On another architecture, the
// trace is the same unless the program's own floating-point results differ there.
//
// # Notes for contributors
//
// Under -race, the goroutines of a World are hidden from the detector except while they run a task's own code. Locks,
// signals, contexts and Go announce their order by a detector.Edge. A report whose access lies within a call of package
// sim or check is discarded, so a new method needs nothing to be correct. The functions that most steps call have the
// directive go:norace, because even an access that the detector ignores costs a call of it.
//
//simvet:outside it is the World
package sim
