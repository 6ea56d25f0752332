package overlay

import "time"

// Guest is a node of a cluster that runs an installed server, such as PostgreSQL.
type Guest struct {
	Node     string
	Cluster  int           // the number of the node's cluster, from 0: a test may have several in turn
	Started  time.Duration // virtual time since the test began
	Program  string        // "PostgreSQL"
	Version  string
	Protocol string    // "postgres", "mysql" or "redis"; empty if it is not known
	Traffic  []Segment // sorted by time; only with Run.Describe
	// Isolation is PostgreSQL's default isolation level when it starts, such as "read committed". It is empty if the
	// level is not known.
	Isolation string
	// Warnings give the reasons why the server may behave differently than in production, or nondeterministically: it
	// has used a feature that is not simulated, or the machine that runs the test lacks a feature for simulating it.
	Warnings []string
}

// Segment is the data that a Guest has received or written on a connection at one moment. A segment without data is the
// end of the connection, as the server notices it.
type Segment struct {
	Conn   uint64
	Client string // the name of the client's node
	Reply  bool   // the data goes from the server to the client
	Data   []byte
	At     time.Duration // when the server has received or written the data
	Sent   time.Duration // when a reply has left the server's node; 0: never
	Stack  []Frame       // of the goroutine that has written a request, without the names of functions
	// Goroutine is the number of that goroutine, and Module the folder of its program's module. Both may be unknown.
	Goroutine uint32
	Module    string
	// Request is the number, from 1, of the request of windtunnel races that has caused the segment; 0 if that is not
	// known.
	Request int
	// Muted hides the segment from reports. It is kept because later segments depend on its content, such as prepared
	// statements.
	Muted bool
}
