package guest

// This file has the memory that the tasks of a guest share with the host. Only one side runs at a time.
// internal/dev/clayout translates its types and constants to trap/layout.h, so run make generate after a change.

const (
	maxTasks    = 1024
	maxRefusals = 8
)

// Knuth's constants for a linear congruential generator.
const (
	lcgFactor    = 6364136223846793005
	lcgIncrement = 1442695040888963407
)

// world is the memory that a guest shares with the host. Times are virtual, in ns since 1970.
type world struct {
	now, skew           int64    // skew is the offset of the wall clock
	random              uint64   // the state of the random number generator
	lastID, usedTasks   int32    // the last task ID given out; how many entries of tasks have been used
	folder              [96]byte // the node's folder on the real machine
	name                [64]byte // the node's name
	trace               uint64   // a hash of which task has waited when
	order               uint64   // random numbers for the order of turns; 0: round robin
	running             int32    // the index of the task that has the turn, and so is the only task that runs
	usedChildren        int32
	lacks               lack      // the features that the real machine lacks
	delayedCalls        CallClass // the class of the system calls that may be delayed
	catchesInstructions bool      // whether instructions such as cpuid and rdtsc are trapped
	commitLog           [16]byte  // the prefix of the paths to which commits write
	keptFile            [24]byte  // a cache file that the server must not remove; see Program.KeptFile
	isPinned            bool
	cpu                 uint32                 // the real CPU on which the guest runs, if it is pinned
	refusals            [maxRefusals][128]byte // what the guest has used that is not simulated
	network             network
	tasks               [maxTasks]task
	children            [maxTasks]child
}

// A task is a process or a thread.
type task struct {
	turn                 uint32 // a futex: 1 while the task may run
	state                taskState
	pid                  int32 // the real ID of its process
	id, parent           int32 // the IDs that the guest sees
	endedChild           int32 // the real ID of a child that has exited since the last turn
	isThread, signaled   bool
	commitsFor           uint32 // 1 + the slot of the connection whose commit waits for the host, or 0
	deadline             int64  // when the task's wait ends
	alarm, alarmInterval int64
	waitsFor             uint64 // what the task waits for: the address of a futex, or an awaits constant
	futexBits            uint32 // 0 if the task waits for no futex, or was woken
	tid                  int32  // the real ID of its thread
	group                int32  // the process group, as the guest sees it
	signaledByHost       bool
	delayedCall          bool // whether the task is asking the host if its system call is delayed
}

type taskState uint32

const (
	taskUnused taskState = iota
	ready
	waiting
)

// What a task waits for, unless that is the address of a futex.
const (
	awaitsDescriptors = iota // descriptors of the kernel, and perhaps simulated sockets
	awaitsNothing            // only its deadline or a signal wakes the task
	awaitsChildren
	awaitsSockets // simulated sockets, or the result of a request to the host
)

// A child is a process for which its parent has not waited yet.
type child struct {
	pid               int32
	id, parent, group int32 // id is 0 in a free entry
}

// CallClass is a class of system calls before which a task can be delayed.
type CallClass uint32

// The classes, which trap/call_table.h assigns.
const (
	NoCalls CallClass = iota
	reads
	writes
	fileOperations
	lockOperations
	// CallClasses is the number of classes, including NoCalls.
	CallClasses
)

// lack is a set of features that guests need and this machine does not have. The table in lack_linux.go explains them.
type lack uint32

const (
	noDispatch lack = 1 << iota // syscall user dispatch
	noSeccomp
	sealedVDSO // The vDSO cannot be replaced.
	noWritableCode
	noLandlock
	noCPUIDFault   // cpuid cannot be trapped.
	noCounterFault // Reads of the cycle counter cannot be trapped.
	noFixedAddresses
)

const (
	maxSockets   = 4096
	maxInterests = 4 * maxSockets
	inboxSize    = 128 << 10
	outboxSize   = 1 << 20
)

// network is the part of the world that is about sockets.
type network struct {
	address  uint32
	instance uint64 // distinguishes this guest from all other guests on the real machine

	lastSerial, usedSockets, usedOutbox, lastEpoll, usedInterests uint32

	awaitsRoom bool // some task has waited to write to a pipe or a unix socket
	usesSigio  bool // some pipe or unix socket has O_ASYNC
	hasClosed  bool // a socket descriptor was closed since the host last looked for unused sockets
	tasks      [maxTasks]networkTask
	sockets    [maxSockets]socket
	interests  [maxInterests]interest
	outbox     [outboxSize]uint8
	inboxes    [maxSockets][inboxSize]uint8 // Memory that is not touched costs nothing.
}

// networkTask is the part of a task's state that is about sockets.
type networkTask struct {
	result int32  // the result of the task's request: 0 or an errno; negative while the request is pending
	epoll  uint32 // the epoll instance for which the task waits
}

// A socket is a simulated socket. The C library in trap/, which runs inside the guest, reads from it and sets its
// options. The host makes all other changes.
type socket struct {
	inode    uint64 // the inode of the placeholder unix socket in the kernel; 0 until the socket is accepted
	serial   uint32 // distinguishes the socket from earlier sockets in its slot; 0: the slot is free
	protocol protocol
	state    socketState

	isIPv6                         bool
	boundAddress, boundPort        bool // whether the program has chosen the address, and the port
	releasedPort                   bool // the socket still shows the ephemeral port of an ended connection
	readShut, writeShut, peerEnded bool
	connectPending                 bool // connect has not returned its result yet
	wantsRoom                      bool // a write or a poll has found no room
	isIncoming                     bool
	isLocal                        bool // the peer is a socket of this guest
	reportsCommit                  bool // the host wants to know when this connection's next commit begins

	pendingError   int32         // the error that the next call on the socket returns
	holder         int32         // the ID of a task whose blocked call keeps the socket open
	listener       uint32        // the serial of the listener in whose accept queue the socket waits
	queued         uint32        // the length of a listener's accept queue
	begin, end     uint32        // the range of the unread bytes in the inbox
	taken          uint32        // bytes that the program has read, not yet confirmed to the peer
	inFlight       uint32        // bytes that the program has sent, not yet confirmed by the peer
	edges          [edges]uint32 // the number of changes of each kind; see edge
	localEnd, peer endpoint
	options        socketOptions
	ioTimeouts     [2]int64              // SO_RCVTIMEO and SO_SNDTIMEO in ns; 0: none
	waiters        [maxTasks / 64]uint64 // a bit for each task that the next change wakes
}

type protocol uint8

const (
	tcp protocol = iota + 1
	udp
	netlink
)

type socketState uint8

const (
	unconnected socketState = iota
	listening
	connecting
	connected
	ended
)

// An edge is a kind of change that edge-triggered epoll tells apart.
type edge int

const (
	stateEdge edge = iota
	inputEdge
	outputEdge
	edges // the number of kinds
)

type socketOptions [maxOptions]int32

// The indexes of the options that have an effect. The options from storedOptions on are only stored.
const (
	keepAlive = iota
	keepIdle
	keepInterval
	keepCount
	userTimeout
	synCount
	reusesAddress
	reusesPort
	onlyIPv6
	lingers
	lingerTime
	sendBuffer
	receiveBuffer
	packetInfo
	packetInfo6
	storedOptions
	maxOptions = 40
)

type endpoint struct {
	Address [16]uint8 // An IPv4 address is mapped to IPv6.
	Port    uint32
}

// A datagramHead precedes each datagram in an inbox. Both together are padded to a multiple of 4 bytes.
type datagramHead struct {
	size     uint32
	from, to endpoint
}

// A request in the outbox is followed by its data, padded to a multiple of 4 bytes.
type request struct {
	kind                     requestKind
	task, slot, serial, size uint32
	how                      uint32 // the argument of shutdown(2), for requestShutDown
	endpoint                 endpoint
}

type requestKind uint32

// A task waits for the result of every request except requestSendBytes. requestFlush has no effect besides that wait.
const (
	requestSendBytes requestKind = iota
	requestFlush
	requestBind
	requestListen
	requestConnect
	requestDisconnect
	requestShutDown
	requestSendDatagram
)

// An interest is what an epoll instance watches of a simulated socket.
type interest struct {
	epoll        uint32 // 0: the entry is free
	slot, serial uint32
	fd           int32
	events       uint32
	reported     uint32 // the sum of the socket's edge counters when epoll last reported the socket
	data         uint64
}
