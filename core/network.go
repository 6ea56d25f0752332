package core

import "context"

// Network opens a node's endpoints.
type Network interface {
	// Listen opens an endpoint. network is "tcp" or "udp"; addr is "host:port", where port 0 means any free port.
	// It returns ErrAddressInUse if another endpoint has the address.
	Listen(network, addr string) (Endpoint, error)
}

// Address names a peer in one of three ways:
//
//	"10.0.0.7:7400"  where it listens. Send dials it when there is no connection.
//	"worker-1"       its node name, as Recv returns it: the newest endpoint with that name
//	Message.Sender   exactly that endpoint, never another one with the same name
//
// Names and senders are reached over existing connections only; without one they are unreachable.
type Address string

// Endpoint sends and receives whole messages.
//
// On "tcp", messages of one class between two peers arrive in order until their connection breaks; then an
// unknown number of the last ones is lost. None arrives twice. The next Send connects again. On "udp", messages
// may be lost, duplicated and reordered.
type Endpoint interface {
	// Addr returns the address that peers dial.
	Addr() Address
	// Send passes a message to the network. A nil error does not mean that it was delivered. An error is a
	// *SendError and matches ErrDefinite (certainly not delivered) or ErrIndefinite (may have been delivered).
	// Body must not be changed afterwards.
	Send(ctx context.Context, to Address, m Message) error
	// Recv waits for a message and returns it with the sender's node name. It returns context.Cause(ctx) when ctx
	// ends, or ErrClosed. Send a response to Message.Sender, not to the name: if two processes have the same name,
	// it refers to the newer one, whose first connection to this endpoint was later. Only one task may receive at
	// a time.
	Recv(ctx context.Context) (from Address, m Message, err error)
	// Close releases the address; pending and later calls return ErrClosed. It does not wait for peers.
	Close() error
}

// Message is a sequence of opaque bytes with a priority class.
type Message struct {
	Class Class
	Body  []byte
	// Sender is the address of the endpoint that sent the message. It remains valid after that endpoint has
	// reconnected, and never refers to another endpoint with the same name. Recv sets it; Send ignores it.
	Sender Address
	// Peer is who sent the message, by the certificate of its connection; nil if the connection has none. Recv sets it;
	// Send ignores it.
	Peer *Peer
}

// Peer is the subject of a certificate. A process can choose its node name, but not its Peer.
type Peer struct{ Name, Role string }

// String returns the role and the name.
func (p Peer) String() string { return p.Role + " " + p.Name }

// Class is the priority of a message: more urgent classes are sent first and shed last. A receiver takes them first,
// too, except for an occasional message of another class, which would otherwise never get its turn.
type Class uint8

// The classes, most urgent first.
const (
	Critical Class = iota // cancel, lease, health: never shed
	High                  // results and status
	Normal                // dispatch
	Low                   // periodic statistics: shed first
	ClassCount
)

func (c Class) String() string {
	names := [...]string{"CRITICAL", "HIGH", "NORMAL", "LOW"}
	if int(c) < len(names) {
		return names[c]
	}
	return "class?"
}

// DefaultMessageLimit is the default maximum length of Message.Body, in bytes. Send refuses longer messages with
// ErrTooLarge.
const DefaultMessageLimit = 4 << 20
