// Package nodes runs a test and the programs that it starts as the nodes of one simulated network.
//
// Each node is a process of its own, built with the overlay of package overlay, and runs on virtual time. A message
// between nodes takes at least the latency of the network. So all nodes can run that far ahead (conservative
// lookahead), concurrently and in any order, with the same result. This interval of virtual time is a node's window:
//
//  1. Each node reports the time of its next event. These times and the messages in transit determine the next windows.
//  2. The nodes with something to do in their window run until its end.
//  3. Each message that they have sent gets its time of arrival. A longer latency is a choice of the run, as the delay
//     of a goroutine is.
//
// A test requests nodes and faults over a connection to the host (package control). Such an action takes effect
// between windows, at one moment for all nodes.
//
// Each node has a disk (package nodedisk). A fault of a node, a disk or the network is either requested by the
// test, or a choice of the run: see injector.disturb and injector.schedulePowerCut.
//
// Run.assemble connects the parts. The loop decides what runs next, and the controller serves the test. Both drive the
// cluster, which runs the processes. Below it are the faults (injector, replyFaults, triggers, delays), and below the
// faults are the packages network and eventqueue. A part reaches a part above it only through a callback, or the
// interface named machines, by which faults act on the processes of nodes.
//
//simvet:outside it runs processes
package nodes
