package rpc

import (
	"context"
	"fmt"

	"github.com/windtunnel/windtunnel/core"
)

// Handler responds to requests for one method, each in a task of its own. ctx ends at the caller's deadline, when the
// caller gives up, and when Serve ends. The handler owns body, and the Node owns the bytes that the handler
// returns. What it returns for a notification is dropped.
type Handler func(ctx context.Context, from core.Address, body []byte) ([]byte, error)

// InlineHandler handles requests and notifications for one method inside the receiving task, in the order in
// which they arrive. It must not wait. It responds through r, immediately or later from another task.
type InlineHandler func(from core.Address, body []byte, r Responder)

// method is a registered handler; either handle or inline is set.
type method struct {
	name   string
	task   string // the name of the tasks that run it
	handle func(ctx context.Context, r Responder, body []byte) (payload, error)
	inline InlineHandler
}

// Handle registers the handler of a method.
func (n *Node) Handle(name string, h Handler) {
	n.register(name, &method{handle: func(ctx context.Context, r Responder, body []byte) (payload, error) {
		answer, err := h(ctx, r.from, body)
		return payload{bytes: answer}, err
	}})
}

// HandleInline registers the inline handler of a method.
func (n *Node) HandleInline(name string, h InlineHandler) { n.register(name, &method{inline: h}) }

func (n *Node) register(name string, m *method) {
	switch {
	case n.serving.Load():
		panic(fmt.Sprintf("rpc: handler of %q registered after Serve began", name))
	case name == "" || len(name) > maxMethod:
		panic(fmt.Sprintf("rpc: method name %q: must have 1 to %d bytes", name, maxMethod))
	case n.methods[name] != nil:
		panic(fmt.Sprintf("rpc: method %q has a handler already", name))
	}
	m.name, m.task = name, "rpc/"+name
	n.methods[name] = m
	if r, is := n.env.(reporter); is { // The simulator names the task in its reports.
		r.DeclareTask(m.task)
	}
}

// dispatch passes a request or notification to its handler, or refuses it immediately.
func (n *Node) dispatch(ctx context.Context, r Responder, f *frame) {
	if f.kind != notification {
		r.deadline = n.env.Now().Add(min(f.timeout, maxTimeout))
		r.waited = true // the caller waits for a response
	}
	m := n.methods[string(f.methodBytes)]
	if m != nil && r.peer != nil && n.config.Permit != nil {
		if err := n.config.Permit.Permit(*r.peer, m.name); err != nil {
			n.counters.notPermitted.Add(1)
			core.LogDecision(n.env.Log(), *r.peer, m.name, err)
			r.refuse(NotPermitted, err.Error())
			return
		}
	}
	body, err := f.body.bytes, error(nil)
	if f.kind == preloadedRequest { // Parts of the body were sent in advance.
		body, err = n.wholeBody(r, f)
	}
	switch {
	case err != nil:
		r.Fail(err)
	case m == nil:
		n.counters.unknownMethod.Add(1)
		r.refuse(UnknownMethod, string(f.methodBytes))
	case m.inline != nil:
		m.inline(r.from, body, r)
	default:
		n.handle(ctx, m, r, body)
	}
}

// handle starts a task for a request, if there is room for it.
func (n *Node) handle(ctx context.Context, m *method, r Responder, body []byte) {
	key, in := requestKey{r.to, r.id}, new(inbound)
	switch n.requests.admit(key, in, r.waited) {
	case full:
		n.counters.busy.Add(1)
		r.refuse(Busy, fmt.Sprintf("%d requests in flight", n.config.CallsIn))
		return
	case draining:
		n.counters.busy.Add(1)
		r.refuse(Busy, "the node stops")
		return
	case duplicate:
		n.counters.duplicates.Add(1)
		return
	case admitted:
	}
	timeout := n.config.Timeout
	if r.waited {
		timeout = r.Left()
	}
	ctx, in.cancel = WithTimeout(n.env, ctx, timeout)
	n.env.Go(m.task, func() { n.run(ctx, m, r, in, body) })
}

// run is the task of one request. A handler that panics ends its task as any panic does; the caller gets an error.
func (n *Node) run(ctx context.Context, m *method, r Responder, in *inbound, body []byte) {
	returned := false
	defer func() {
		in.cancel()
		if !returned {
			r.refuse(Internal, "the handler ended without a response")
		}
		n.requests.release(requestKey{r.to, r.id}, r.waited)
	}()
	answer, err := m.handle(ctx, r, body)
	returned = true
	switch {
	case in.cancelled.Load(): // the caller no longer waits
	case err != nil:
		r.Fail(err)
	default:
		r.reply(answer)
	}
}
