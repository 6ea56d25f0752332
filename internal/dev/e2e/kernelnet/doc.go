// Package kernelnet compares the realistic networks of sim and sim/cluster with the kernel.
//
// A client and a server send each other numbered messages, while a generated Schedule drops their packets. They run on
// package transport in two network namespaces, with the test as the router between them. The same code then runs in
// each simulator on many seeds. Each real message must have a Fate that it also has in a simulated run, and must not
// arrive earlier or later than in all of them. The refused messages show when each side gives a connection up.
//
//simvet:outside it runs real nodes
package kernelnet
