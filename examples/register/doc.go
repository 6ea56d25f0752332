// Package register is a register that several replicas keep. Clients read and write through any replica, and the
// register behaves like one variable as long as a majority is up. It is an example of how to drive a core that
// does no I/O on a core.Env.
//
// [Replica] is the protocol alone, by Attiya, Bar-Noy and Dolev (Sharing memory robustly in message-passing
// systems, J. ACM 42, 1995) with the two rounds of Lynch and Shvartsman for many writers. Each value has a
// version: a counter, and the writer's name to break ties. A read asks a majority, takes the value with the
// highest version, and stores it at a majority before it responds. A write asks a majority, and stores its value
// at a majority with the next higher version. There is no leader, and no compare-and-set: a register cannot
// decide which of two writers was first.
//
// [Server] drives it. Any driver of a Replica must follow these rules:
//
//  1. Only one task calls it: Read, Write and Step when something happened, Tick when time has passed.
//     Input from other tasks waits for that task in a mailbox.
//  2. Take what Ready returns. Persist first: no message and no response may depend on state that a crash
//     could lose.
//  3. Send the messages. Any of them may be lost or duplicated, so no Send is worth waiting for.
//  4. Deliver the responses.
//  5. Call Advance, and wait for the next message, client request or tick.
//
// Not promised: progress without a majority, and anything if a disk loses what it has saved.
//
// # Mutants
//
// Each mutant puts a known bug into this package:
//
//	go run ./sim/mutate/mutants -bases 5 -schedules 1000 register-read-without-write-back ...
//
// The numbers are the schedules until porcupine finds a history that is not linearizable (median of five base seeds):
//
//	half-is-a-majority           3   three replicas have a majority of one
//	tie-not-broken               8   two writes have the same version
//	read-without-write-back     10   a read does not store its response at a majority first
//	own-place-not-looked-up     11   two writes of one replica have the same version
//	answers-before-it-persists 179   messages are sent before the disk has finished
//	answer-counts-twice        499   a duplicated datagram counts as the responses of two replicas
//
// The seventh bug, counting replies to requests from before the replica's restart, shows in hardly any schedule. A
// short test finds it instead, since a Replica alone accepts any input in any order.
//
// The failure report of a read without write-back shows why the write-back is needed:
//
//	4 of 5862 choices matter:
//	  +0.000s  ann/client  draws other random numbers
//	  +0.000s  bob/client  draws other random numbers
//	  +0.005s  world       power fails at a: 1 of 1
//	  +0.340s  b → a       is delayed 74.509µs: query #1.5
//
// Ann writes "0.0" through a, whose power fails when the value is on a's disk only. The trace shows what happens
// then:
//
//	+0.000s  ann/client  note     writes 0.0
//	+0.005s  a           crash
//	+0.154s  bob/client  note     reads
//	+0.159s  b           deliver  a → b have #1.4 1.a="0.0"
//	+0.160s  bob/client  note     has read 0.0
//	+0.339s  bob/client  note     reads
//	+0.342s  b           deliver  c → b have #1.5
//	+0.343s  bob/client  note     has read
//
// Bob reads the new value, and then the old one: the first response to b came from a, the next from c. With the
// write-back, b and another replica would have stored "0.0" before Bob's first read returned.
package register
