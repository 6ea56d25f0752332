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
// The test is a node itself, and reaches the others by their names. Each request to the cluster takes a few
// milliseconds of virtual time.
//
//simvet:outside it serves tests, which run programs
package cluster
