// Package nodedisk has the disks of simulated nodes: real files that lose their unsynced changes in a power cut.
//
//	Disk     a folder that the node's programs take for their root; it outlives their processes
//	Options  what kind of disk it is
//	Faults   what is wrong with it, and at which file operation the power fails
//	Lost     what a power cut has lost
//	Guest    how a program that is not written in Go uses a disk
//	Original the files of a snapshot, about which a disk learns only when it needs them
//
// The programs are built with an overlay of package overlay, or load the library of package guest. They work on the
// files at full speed, and record in shared memory what they do. From the records, this package knows what was synced.
// After a loss of power it writes what is left to the folder: everything that was synced, and the unsynced changes that
// a chooser keeps. Data is kept or lost in sectors, and a file may have grown without its data.
//
// Changes without a record, by other programs or by C code that has threads, are found by comparing the real files, and
// survive a power cut.
//
// A power cut is planned as the number of a file operation. At that operation, the process notes its stack and exits.
// By then state.go has divided its records into what is durable and what is pending. crash.go asks the chooser which
// pending names, pages and attributes survive, and folder.go writes the result.
//
// kernel_linux_test.go runs generated sequences of calls on a node and on the kernel, and compares their results. To
// cover another call, add a step in testdata/sequences.
//
//simvet:outside it works on real files and processes
package nodedisk
