// Package transport runs a node in production: on goroutines, with the machine's clock and TCP.
//
// A [Node] provides the core.Env that a node's code is written for; package sim provides the simulated one. Both
// pass the tests of core/envtest, so that what holds in simulation also holds here.
//
//	Node        one process's identity and its tasks; Stop shuts it down, Kill ends it like a crash
//	endpoint    one listening address, its connections and its inbox
//	connection  one TCP connection with one reader, one writer, and a bounded queue for each class
//	hello       the first frame of each side: versions, name, role, limits
//	window      how many bytes of a class a peer may have sent that Recv has not yet taken
//
// Send puts a message into the queue of a connection and returns. Only the first message to an address waits, for
// the dial, until its ctx ends. A nil error means that the message was queued, in order, on an open connection.
// When that connection breaks, the messages that were queued or in flight are lost. Nothing is sent again, so
// nothing arrives twice. Every error of Send is definite here: the message never reached a socket.
//
// The writer of a connection drains all queues into one write, the most urgent class first. Long messages are sent in
// fragments, and each class has a window of its own. So a critical message waits neither for the rest of a long message
// nor for a receiver that is slow to take statistics.
//
// The first Send to an address opens a connection, and so does the first Send after it broke. After a failed dial, the
// address is not dialled again for an increasing time with jitter. Messages to a name that Recv returned use the
// connection on which that peer's messages arrived. Each direction between two endpoints uses one connection at a time.
// Node names should be unique: if two endpoints have the same name, messages to that name go to the endpoint whose
// first connection was the latest.
//
// Dials of a name take turns among its addresses, and skip addresses that do not respond. A silent connection is
// replaced as soon as the peer responds on a new connection: see Config.KeepAlive.
//
// The memory that a peer can make this side use is limited to Window bytes for each class of each connection.
// When they are used up, further messages wait in the peer's queues. What waits to be written is limited, too;
// beyond that limit, Send refuses messages.
//
// With Config.TLS connections are encrypted, and Message.Peer is who the sender's certificate was issued to.
//
// Not provided: guaranteed delivery, "udp", or a way to end a task that computes forever without calling its Env.
//
// # On the wire
//
// frame.go and hello.go have the format. A message costs its length and 64 bytes of its class's window. When a node has
// dialled again, the connection with the greater dial number replaces the earlier connection. When both sides have
// dialled, there are two connections. A sender gives a connection an increasing number, its turn, when it begins to
// send on it. The receiver drops messages that still arrive on a connection with an earlier turn.
//
// A probe of a silent peer is a new connection that ends without a hello. Only a running peer closes its side of such a
// connection. So a paused peer keeps its connection, and an outage does not last until TCP retransmits.
//
// With TLS, the name of the protocol (ALPN) is "windtunnel". Under "windtunnel-join/1", a node without a certificate
// asks for a certificate. The reject reasons "too many connections" and "connections to this node need a certificate"
// are part of the protocol.
//
//simvet:outside it is the real environment
package transport
