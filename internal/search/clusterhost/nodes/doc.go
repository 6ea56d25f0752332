// Package nodes runs a test and the programs that it starts as the nodes of one simulated network.
//
// Each node is a process of its own, built with the overlay of package overlay, and runs on virtual time. A message
// between nodes takes at least the latency of the network. So all nodes can run that far ahead (conservative
// lookahead), concurrently and in any order, with the same result. This interval of virtual time is a node's window:
//
//  1. Each node says when something happens there next. That, and the frames under way, give each next window.
//  2. The nodes with something to do in their window run until its end.
//  3. What they have sent gets its time of arrival. A longer latency is a choice of the run, as the delay of a
//     goroutine is.
//
// A test requests nodes and faults over a connection to the host (package control). Such an action takes effect
// between windows, at one moment for all nodes.
//
// Each machine has a disk (package nodedisk). What goes wrong with machines, disks and the network is a request of the
// test, or a choice of the run: see injector.disturb and injector.schedulePowerCut.
//
// Run.assemble connects the parts. The loop decides what runs next, and the controller serves the test. Both drive the
// cluster, which runs the processes. Below it are the faults (injector, replyFaults, triggers, delays), and below the
// faults are the packages network and eventqueue. A part reaches a part above it only through a callback, or the
// interface machines.
//
//simvet:outside it runs processes
package nodes
