package shm

// NodeVariable is the environment variable that has the file descriptor of the shared memory with a Node.
const NodeVariable = "WINDTUNNEL_NODE"

// The limits of a node.
const (
	MaxName       = 63        // bytes
	MaxFrameBytes = 128 << 20 // in one direction and one window
)

// Node is the memory that a node's process shares with the host. Only one of the two runs at a time. The host writes
// the fields, unless a field's comment says otherwise.
type Node struct {
	Link     uint64 // the descriptor of a pipe from the host; Link+1 is a pipe to the host
	Program  uint64 // 1: an ordinary program; 0: a test binary, whose schedule begins with a test
	Tag      uint64 // the highest byte of the node's goroutine numbers, so that a delay is for one node; 0: none
	Pid      uint64 // the process id that the program sees
	Address  uint64 // IPv4
	Now      uint64 // ns since 1970: the node's clock is at least this when the node continues
	Until    uint64 // the end of the window of virtual time in which the node may run
	Next     uint64 // from the node: the time of its next event if no frame arrives; MaxUint64 for none
	Skew     int64  // ns by which its wall clock is wrong
	Stuck    uint64 // 1: nothing will ever happen in the cluster
	Received uint64 // bytes of frames that arrive before Until
	Sent     uint64 // from the node: bytes of frames for other nodes
	Debugger uint64 // the process waits at its start for a debugger that descends from this process id; 0: no wait
	NameLen  uint64
	Name     [MaxName + 1]byte // the host name
	Local    Local             // for a test whose localhost ports lead to other nodes
	Inbox    [MaxFrameBytes]byte
	Outbox   [MaxFrameBytes]byte

	Realistic bool   // whether the host retransmits a FrameDial until the node sends a FrameReset
	Names     Names  // the name service as the node sees it
	Places    Places // the places in the code that the node's goroutines pass, and where to hold one
	Polling   Point  // from the node: the stack of a goroutine that has long kept the node busy; empty if there is none
}

// Frame is the header of a message between nodes. Size bytes of data follow it, padded to a multiple of 8.
type Frame struct {
	Kind uint64
	At   uint64 // virtual time at which it was sent, or arrives
	Conn uint64 // the connection
	Peer uint64 // the address of the other node
	Port uint64 // the port of the receiver, unless the kind says otherwise
	From uint64 // the port of the sender
	Size uint64
	// Thread is the goroutine or thread that has sent the frame, and Parent the goroutine that started Thread, or 0.
	Thread, Parent uint64
}

// The kinds of frames.
const (
	FrameSignal   = iota + 1 // Port is the number of a signal
	FrameDial                // asks for a connection; the host adds the name of the sender as data
	FrameAccepted            // the reply to a FrameDial that is accepted
	FrameRefused             // the reply to a FrameDial that is refused
	FrameData
	FrameTaken // flow control: the program has read Port bytes, so that many more may be sent
	FrameEnd   // no more data follows
	FrameReset
	FrameDatagram    // Conn is Connected or 0
	FrameUnreachable // the reply to a datagram of a connected socket: no socket has the port From
	FrameTimedOut    // from the host: the connection has ended by its Timeouts

	// These are for the host, and reach no node.
	FrameTimeouts // its data are the Timeouts of the sender's socket
	FrameUnread   // Port is 1 if the sender's socket has data that its program has not read, and 0 once it has none
	// FrameCallers precedes each FrameData of a client whose FrameAccepted had Port set to 1. It has a line for each
	// function on the writer's stack, innermost first: the line number, a space and the file.
	FrameCallers

	// FramePause comes from the host. With Port 1, the goroutine that next reads data waits until a FramePause with
	// Port 0 arrives.
	FramePause
	// FrameHeld tells the host that a goroutine is held by the Hold whose index in Places.Holds is Port. Its data has a
	// line for each source line of the Place: number, function and file, separated by tabs.
	FrameHeld
)

// ReachesLoopback is a bit of From in a FrameDial. If the receiver listens only on its loopback, the connection then
// arrives there, as through a proxy on that node.
const ReachesLoopback = 1 << 16

// Connected is the Conn of a datagram from a connected socket.
const Connected = 1

// Timeouts say when a TCP socket gives up a peer that does not respond. See tcp(7).
type Timeouts struct {
	KeepAlive      int64 // SO_KEEPALIVE; 0: it sends no probes
	Idle, Interval int64 // TCP_KEEPIDLE and TCP_KEEPINTVL, in s
	Count          int64 // TCP_KEEPCNT
	User           int64 // TCP_USER_TIMEOUT, in ms; 0: none
}

// HostName is the name under which a test reaches the host, to start nodes and inject faults.
const HostName = "cluster.windtunnel"

// IsNodeName reports whether name, in upper or lower case, is valid for a node. A name with dots must end in a domain
// that the internet does not have: a node resolves every valid name, and must not mistake real machines for nodes.
func IsNodeName(name string) bool {
	letters, dots := false, false
	for i := range len(name) {
		switch c := lowerCase(name[i]); {
		case 'a' <= c && c <= 'z':
			letters = true
		case c == '.' && i > 0 && name[i-1] != '.':
			dots = true
		case c != '-' && c != '_' && (c < '0' || c > '9'):
			return false
		}
	}
	return letters && len(name) <= MaxName &&
		(!dots || endsIn(name, ".test") || endsIn(name, ".example") || endsIn(name, ".cluster.local"))
}

func endsIn(name, domain string) bool {
	if len(name) < len(domain) {
		return false
	}
	for i := range len(domain) {
		if lowerCase(name[len(name)-len(domain)+i]) != domain[i] {
			return false
		}
	}
	return true
}

func lowerCase(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// AddressOf returns the IPv4 address of the machine with a name, in upper or lower case. The address follows from the
// name, so that nodes find each other in whichever order they start.
func AddressOf(name string) uint64 {
	hash := uint32(2166136261) // FNV-1a
	for i := range len(name) {
		hash = (hash ^ uint32(lowerCase(name[i]))) * 16777619
	}
	return uint64(10<<24 | (1+hash%254)<<16 | (1+hash>>8%254)<<8 | (1 + hash>>16%254))
}
