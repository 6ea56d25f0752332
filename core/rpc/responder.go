package rpc

import (
	"errors"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Responder responds to one request, once; the caller drops a second response as late. It is a value that may be kept,
// and used by any task. If it is never used, the caller waits until its deadline. The Responder of a notification
// sends nothing.
type Responder struct {
	node     *Node
	from     core.Address // the caller's name
	to       core.Address // the caller's own address
	peer     *core.Peer   // nil without a certificate
	id       uint64
	class    core.Class
	deadline core.Instant  // on this node's clock
	waited   bool          // the caller waits for a response
	request  *wire.Message // only for an Observer
}

// Waited reports whether the caller waits for a response. It is false for a notification.
func (r Responder) Waited() bool { return r.waited }

// Caller returns the address of the process that sent the request, for calls in the other direction. It remains
// valid when that process reconnects, and never refers to another process with the same name. On a network that
// does not set Message.Sender, it is the node name that the handler receives as from.
func (r Responder) Caller() core.Address { return r.to }

// Peer returns who the caller is by its certificate; nil if the connection has none.
func (r Responder) Peer() *core.Peer { return r.peer }

// Left returns the time until the caller's deadline, as far as this node knows. It is zero or less after the
// deadline, and zero for a notification.
func (r Responder) Left() time.Duration {
	if !r.waited {
		return 0
	}
	return r.deadline.Sub(r.node.env.Now())
}

// Answer replies with bytes, which must not be changed afterwards.
func (r Responder) Answer(body []byte) { r.reply(payload{bytes: body}) }

// Reply replies with a message.
func (r Responder) Reply(m wire.Message) {
	r.observe(m, nil)
	r.reply(payload{message: m})
}

// Fail responds with an error. If err is or wraps a Code or a *RemoteError, that code is sent; otherwise Deadline,
// Cancelled or Internal.
func (r Responder) Fail(err error) {
	r.observe(nil, err)
	code, detail := refusalOf(err)
	r.refuseFor(retryAfter(err), code, detail)
}

func (r Responder) reply(body payload) { r.send(&frame{kind: reply, id: r.id, body: body}) }

func (r Responder) refuse(code Code, detail string) { r.refuseFor(0, code, detail) }

// refuseFor refuses a request that the caller must not repeat for a while.
func (r Responder) refuseFor(wait time.Duration, code Code, detail string) {
	detail = detail[:min(len(detail), maxDetail)]
	r.send(&frame{kind: refusal, id: r.id, code: code, detail: detail, timeout: wait})
}

// send sends the response. It does not use the request's context, because a response that is slightly late is still
// correct. It does not wait for a connection, because a caller gets its response over an existing connection only.
func (r Responder) send(f *frame) {
	if !r.waited {
		return
	}
	err := r.node.send(r.node.life, r.to, r.class, f)
	if err == nil {
		return
	}
	r.node.counters.unsent.Add(1)
	if f.kind == reply && errors.Is(err, core.ErrTooLarge) { // otherwise the caller would wait until its deadline
		r.refuse(Internal, "the reply cannot be sent: "+err.Error())
	}
}
