package shm

// MaxLocalServers is the largest number of ports on the localhost of a test that lead to servers.
const MaxLocalServers = 128

// DockerPort is the usual port of Docker. The host serves its simulated Docker API on this port, at its own address.
const DockerPort = 2375

// Local is what a test shares with the host if some ports of its localhost lead to other nodes, as under windtunnel
// test --with. Times are in ns since 1970, and 0 means not yet.
type Local struct {
	Count   uint64 // the number of Servers in use; 0: this is an ordinary node
	Servers [MaxLocalServers]LocalServer
	// 1: the test may start no process, because a process would reach a real server on one of the ports.
	NoChildren uint64
	// Docker is 1 if one of the servers is Docker. The host then adds and removes servers during the run, between two
	// windows (the intervals of virtual time for which it lets the nodes run).
	Docker uint64

	// Began and Ended are written by the test: when the top-level test began, and when it ended with its cleanups.
	Began, Ended uint64
}

// LocalServer is a node that a test reaches on a port of localhost.
type LocalServer struct {
	LocalPort     uint64
	Address, Port uint64 // where the node listens
	DialTime      int64  // ns that a new connection takes, besides the latency
	Dialed        uint64 // from the test: 1 once it has dialed; the host then starts the server
}
