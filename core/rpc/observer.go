package rpc

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Observer sees the messages of the functions Call and HandleInline. With it, a node's runtime assertions (core.Rules)
// can tell what a peer has confirmed and what the peer was told. Its methods must not block, or change a message.
type Observer interface {
	// Calling is called before a call, and the function that it returns is called with the result.
	Calling(to core.Address, request wire.Message) (returned func(reply wire.Message, err error))
	// Responding is called before Responder.Reply or Responder.Fail sends a response.
	Responding(request, reply wire.Message, err error)
}

// trafficObserver is an Observer that also sees the messages that need no response.
type trafficObserver interface {
	// Receiving is called before a handler of HandleInline.
	Receiving(request wire.Message)
	// Notified is called with the result of Notify.
	Notified(m wire.Message, err error)
}

// Observe sets the node's Observer. It is not safe for concurrent use with other methods.
func (n *Node) Observe(o Observer) {
	n.observer = o
	n.traffic, _ = o.(trafficObserver)
}

func (r Responder) observe(reply wire.Message, err error) {
	if r.request != nil {
		r.node.observer.Responding(*r.request, reply, err)
	}
}
