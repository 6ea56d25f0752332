// Package cluster runs ordinary programs as the nodes of a simulated network, in ordinary tests.
//
//	func TestSurvivesAPowerCut(t *testing.T) {
//		c := cluster.New(t)
//		a := c.Start("a", "./cmd/store", "-listen=:8080", "-data=data")
//		...                                   // requests to http://a:8080, by an ordinary http.Client
//		a.PowerOff()
//		a.Restart()
//		...
//	}
//
// `windtunnel test` runs such tests, on Linux. It builds the programs as they are, without a change to their source.
// Each node is a process with a machine of its own: a name and an address, files, a clock. Time is virtual, and all
// that happens follows from the seed of the run: the order in which goroutines run, how long messages take, random
// numbers. The search looks for seeds under which the test fails, and reports the delays that it needs.
//
// A machine can lose its power, and its disk then loses what the program has not synced (Disk). Disturb lets the run
// decide which faults there are, and when. Store is the ready check for a program that stores data.
//
// Cluster.Postgres and Cluster.Redis run the installed servers as nodes. SerialEquivalence and RetrySafety check a
// service on such a database for lost updates and for requests that take effect twice.
//
// The test is a node itself, and reaches the others by their names. Each request to the cluster takes a few
// milliseconds of virtual time.
//
// # Workloads
//
// CheckRegister, CheckSet, CheckCounter and CheckQueue are whole tests, to which you supply two calls. Each call makes
// one request to the server with the given name, and returns when its context ends, after a second. Calls are made
// concurrently. Any error is allowed: a write that fails may have taken effect, unless the error is ErrRefused. A call
// must not repeat a request that may have taken effect, unless the servers recognize the repetition.
//
// A workload waits until a write succeeds. Then the faults begin, and each server has a client that writes and one that
// reads. Then the faults end, and the workload checks the recovery: it reads, writes and reads again at each server,
// and checks the history. With PowerCuts, the clients then run for another second, all of Disturbed, or else of
// Servers, lose their power at once and restart, and the recovery is checked again. The clients stop early at a
// response that no later one can explain.
//
// The test fails if no server serves one of these steps within two minutes. A single server that does not is named in
// the output of the search, and fails the test with EveryServer. Faults has no default: without it, none are injected.
// A FaultLimit keeps them to some servers at a time, and each Action of an operator is drawn like a fault.
//
// In one run of four, the faults begin at once and disturb the first start of the servers. The first write then need
// not succeed until the faults have ended. A program that was started before their end is restarted if it exits.
//
//simvet:outside it serves tests, which run programs
package cluster
