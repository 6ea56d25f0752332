package guest

import "github.com/windtunnel/windtunnel/internal/shm"

// sharedNetwork is the part of the world that is about the network. shared/network.h has the same layout, and explains
// the fields.
type sharedNetwork struct {
	address, refused uint32
	dials            uint32
	answers          [4096]uint8
	connections      [4096]sharedConnection
}

type sharedConnection struct {
	timeouts              shm.Timeouts
	peerAddress, peerPort uint32
	owner                 int32
	reportsCommit         bool
	used                  uint8
}
