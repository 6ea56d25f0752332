package shm

// The limits of Local.
const (
	MaxLocalServers = 8
	MaxSkipped      = 256 << 10 // bytes
)

// Local is what a test shares with the host if some ports of its localhost lead to other nodes, as under windtunnel
// test --with. Times are in ns since 1970, and 0 means not yet.
type Local struct {
	Count      uint64 // of Servers; 0: this is an ordinary node
	Servers    [MaxLocalServers]LocalServer
	NoChildren uint64 // 1: the test may start no process, which would find a real server on one of the ports

	// The test writes the rest.
	RanMain      uint64 // 1: testing.M.Run was called
	Began, Ended uint64 // the top-level test, with its cleanups
	Failed       uint64 // when it, or a subtest, failed first
	SkippedLen   uint64
	Skipped      [MaxSkipped]byte // of each such test the name and the latest line of log, each ended by a zero byte
}

// LocalServer is a node that a test reaches on a port of localhost.
type LocalServer struct {
	LocalPort     uint64
	Address, Port uint64 // of the node
	DialTime      int64  // ns that a new connection takes, besides the latency
	Dialed        uint64 // from the test: 1 once it has dialed; the host then starts the server
}
