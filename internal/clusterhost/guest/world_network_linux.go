package guest

import (
	"net/netip"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

const (
	maxSockets = 4096
	maxWaiters = 1024
	// awaitsSockets is the object of a task that waits for simulated sockets only, and awaitsDescriptors that of one
	// that waits for descriptors of the kernel, too.
	awaitsSockets, awaitsDescriptors = 64, 0
)

// sharedNetwork is the part of the world that is about the network. shared/network.h has the same layout, and explains
// the fields.
type sharedNetwork struct {
	address, refused                    uint32
	instance                            uint64
	lastSerial, usedSockets, usedOutbox uint32
	_                                   [10]byte
	hasClosed                           bool
	tasks                               [maxWaiters]struct{ result, _ int32 }
	sockets                             [maxSockets]socket
	_                                   [4 * maxSockets][4]uint64 // the interests of epoll
	connections                         [maxSockets]sharedConnection
	outbox                              [1 << 20]byte
	inboxes                             [maxSockets][128 << 10]byte
}

type socket struct {
	inode                           uint64
	serial                          uint32
	protocol                        protocol
	state                           socketState
	isIPv6, boundAddress, boundPort bool
	releasedPort                    bool
	readShut, writeShut, peerEnded  bool
	connectPending, wantsRoom       bool
	isIncoming, isLocal             bool
	reportsCommit                   bool
	pendingError, holder            int32
	listener, queued                uint32
	begin, end, taken, inFlight     uint32
	edges                           [3]uint32
	own, peer                       endpoint
	options                         socketOptions
	patience                        [2]int64
	waiters                         [maxWaiters / 64]uint64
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

type edge int

const (
	stateEdge edge = iota
	inputEdge
	outputEdge
)

type socketOptions struct {
	keepAlive, keepIdle, keepInterval, keepCount, userTimeout, synCount int32
	reusesAddress, reusesPort, onlyIPv6, lingers, lingerTime            int32
	_                                                                   [29]int32
}

func (o *socketOptions) timeouts() shm.Timeouts {
	return shm.Timeouts{
		KeepAlive: int64(o.keepAlive), Idle: int64(o.keepIdle), Interval: int64(o.keepInterval),
		Count: int64(o.keepCount), User: int64(o.userTimeout),
	}
}

type endpoint struct {
	Address [16]byte
	Port    uint32
}

func endpointOf(address netip.Addr, port uint32) endpoint { return endpoint{address.As16(), port} }

func (e endpoint) addr() netip.Addr { return netip.AddrFrom16(e.Address).Unmap() }
func (e endpoint) String() string   { return netip.AddrPortFrom(e.addr(), uint16(e.Port)).String() }

type datagramHead struct {
	size     uint32
	from, to endpoint
}

type request struct {
	kind                          requestKind
	task, slot, serial, size, how uint32
	endpoint                      endpoint
}

type requestKind uint32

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

type sharedConnection struct {
	timeouts              shm.Timeouts
	peerAddress, peerPort uint32
	owner                 int32
	reportsCommit         bool
}
