package invariant

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
)

// frame is what invariants read of a message of package rpc.
type frame struct {
	kind, id     uint64
	timeout      time.Duration
	method, body []byte
}

// The kinds of frames other than plain requests and notifications.
const replyFrame, refusalFrame, cancellationFrame, preloadedFrame = 2, 3, 4, 5

// Fields implements wire.Message.
func (f *frame) Fields(c *wire.Coder) {
	c.Uint64(1, &f.kind)
	c.Fixed64(2, &f.id)
	c.Duration(3, &f.timeout)
	c.Bytes(4, &f.method)
	c.Bytes(7, &f.body)
}

// bodyOf decodes as much of a frame's body as is valid.
func bodyOf[T any, P interface {
	*T
	wire.Message
}](f *frame) (body T) {
	_ = wire.Unmarshal(f.body, P(&body))
	return body
}

// MessageKinds classifies rpc messages. It maps the id of each call to its method, to name the call's response.
type MessageKinds map[uint64]string

// read decodes a message, and records the method of a request.
func (k MessageKinds) read(message []byte) (f frame) {
	_ = wire.Unmarshal(message, &f) // cannot fail, because a node of the scenario has encoded the message
	if len(f.method) > 0 {
		k[f.id] = string(f.method)
	}
	return f
}

// The names of messages other than requests. The name of a response is ResponseTo followed by the method of its call.
const ResponseTo, Cancellation = "the response to ", "the cancellation of a call"

// Name returns the method of a request, or the name of another message. A reply and a refusal are both responses.
func (k MessageKinds) Name(message []byte) string {
	name, _ := k.Open(message)
	return name
}

// Open returns the Name of a message, and its body unless that lacks parts which were sent ahead.
func (k MessageKinds) Open(message []byte) (name string, body []byte) {
	switch f := k.read(message); f.kind {
	case replyFrame, refusalFrame:
		return ResponseTo + k[f.id], f.body
	case cancellationFrame:
		return Cancellation, nil
	case preloadedFrame:
		return string(f.method), nil
	default:
		return string(f.method), f.body
	}
}

// Of returns the kind of a message: its method, whether it is a response, and which of its fields are set.
func (k MessageKinds) Of(message []byte) string {
	f := k.read(message)
	name := string(f.method)
	if name == "" {
		name = fmt.Sprintf("frame %d of %s", f.kind, k[f.id])
	}
	if f.kind == preloadedFrame { // The body lacks the parts that rpc.Node.Preload has sent ahead.
		f.body = nil
	}
	var fields uint64
	for rest := f.body; len(rest) > 0; {
		tag, tagSize := binary.Uvarint(rest)
		value, size := binary.Uvarint(rest[tagSize:])
		size = [8]int{0: size, 1: 8, 2: size + int(value), 5: 4}[tag&7] // by the wire type of Protocol Buffers
		fields, rest = fields|1<<(tag>>3), rest[tagSize+size:]
	}
	return fmt.Sprintf("%s with fields %x", name, fields)
}

// OfLastRelease returns a message as a node of the last release would send it: a registration has the earlier edition
// of jobs.
func OfLastRelease(message []byte) []byte {
	f := MessageKinds{}.read(message)
	switch string(f.method) {
	case protocol.MethodManagerRegister:
		hello := bodyOf[protocol.ManagerHello](&f)
		hello.Edition = protocol.MinEdition
		f.body = wire.Marshal(&hello)
	case protocol.MethodWorkerRegister:
		hello := bodyOf[protocol.WorkerHello](&f)
		hello.Edition = protocol.MinEdition
		f.body = wire.Marshal(&hello)
	default:
		return message
	}
	return wire.Marshal(&f)
}

// frameChecker is an invariant that also checks messages.
type frameChecker interface {
	Name() string
	checkFrame(e sim.Exchange, f *frame) error
}

// watchFrames passes the messages of gates and managers to the invariants that check them.
func (a *Audit) watchFrames(checkers []frameChecker) {
	f, scratch := new(frame), new(wire.Scratch)
	a.World.ObserveMessages(func(e sim.Exchange) {
		isCopy := a.NextIsCopy // the message is a duplicate that the scenario has injected
		a.NextIsCopy = false
		if isCopy || !topo.IsManager(e.Node) && !topo.IsGate(e.Node) {
			return
		}
		*f = frame{}
		if scratch.Unmarshal(e.Message.Body, f) != nil {
			return
		}
		if e.Received && string(f.method) == protocol.MethodAdopt && bodyOf[protocol.Adopt](f).More {
			a.Run.Reached("a manager adopted a job in parts")
		}
		for _, c := range checkers {
			if err := c.checkFrame(e, f); err != nil {
				a.Run.Logf("the message: %s", describeOrder(f))
				a.Run.Unreachable(c.Name(), "%v", err)
			}
		}
	})
}
