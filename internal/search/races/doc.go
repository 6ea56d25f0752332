// Package races is `windtunnel races`: a search.Suite whose tests are groups of requests to a web service. Package
// journey plans the groups, the program in the folder driver sends them, and package workspace reads their files.
//
// A group is a few requests of a journey that are sent at once. It passes if some serial order leaves the same data. It
// runs in each distinct order of its statements (packages orders, sequencer and footprint), and under random delays.
//
// # Steps
//
// An order is a sequence of steps, and a statement is normally one step. The commit of a write outside a transaction is
// a step of its own if another request writes or locks the same table. If the requests share data and store timestamps,
// the beginning of each request and transaction is a step, too, because a request that reads the clock first may write
// last.
//
// # Shared clusters
//
// Starting a service is slow, so one cluster runs the orders of several groups, and the data is restored after each.
// The memory of the service cannot be restored, so the search checks that it has no effect:
//
//   - A group begins and ends with a serial order. Both must send the same statements, and leave the same data.
//   - In a group that follows another, each request must send the writes and conflicting reads of the journey.
//   - A column may differ between serial runs only if it has also differed between new clusters.
//
// If a check fails, the group begins again with more isolation (batch.go). A warm cache can pass these checks. So a
// group does not report that all its orders were run if a request has read less when the journey repeated it, or if the
// first conflicting statement of a request differs between two orders.
//
// An order that fails is reported only if it fails again in a new cluster, against serial runs in new clusters.
//
//simvet:outside it builds and runs programs
package races
