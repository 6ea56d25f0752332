// Package peers makes the decisions of an endpoint about its peers and connections, without any I/O.
//
// Packages transport and sim carry messages in different ways, but they must agree on what happens when peers
// reconnect, dial each other at the same time, or share a name. Both ask a [Table], which is pure: it waits for
// nothing and is guarded by its owner's lock. So a simulation tests the same decisions that a real node
// makes.
//
//	peer        a remote endpoint, identified by a random number of its own; a restarted process is a new peer
//	name        the node name of a peer; several peers may have the same name
//	connection  dialled by the peer (accepted) or by this endpoint (dialled)
//	dial        the number of a dial; a later dial of a peer replaces an earlier one, in whatever order they arrive
//	turn        the number that a connection gets when it starts to carry messages; a higher turn has later messages
//
// A message to a name goes to the newest peer with that name, that is, the one whose first connection was the
// latest. A message to a peer's own address ([Peer.Address]) goes to that peer or nowhere.
//
// [Liveness] decides when a connection is pinged, probed and given up, [Backoff] when an address is dialled again,
// [Addresses] which address of a name is tried, and [Place] when a process has certainly ended. Package sim uses
// these if NetworkConfig.Realistic is set.
package peers
