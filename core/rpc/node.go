package rpc

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/windtunnel/windtunnel/core"
)

// Node makes and serves calls over one endpoint, which nothing else may use after New. Register handlers before
// Serve starts; all other methods may be called by any task.
type Node struct {
	env      core.Env
	endpoint core.Endpoint
	config   Config
	observer Observer        // may be nil
	traffic  trafficObserver // the observer, or nil
	reporter valueReporter   // env, or nil
	methods  map[string]*method
	serving  atomic.Bool
	life     context.Context // ends with Serve, not earlier: a node that is shutting down still responds
	end      context.CancelFunc

	calls      calls         // outgoing
	cancelling atomic.Int64  // tasks that send cancellations
	requests   requests      // incoming
	outlasting atomic.Int64  // requests that were still running when Config.Grace was over
	preloaded  partStore     // large parts of requests, which peers have sent ahead
	outgoing   outgoingParts // the parts that this node is sending ahead
	coders     coders
	counters   counters
}

// New returns a Node that is ready to make calls and to register handlers. No reply arrives until Serve
// runs.
func New(env core.Env, endpoint core.Endpoint, config Config) (*Node, error) {
	config = config.withDefaults()
	if err := config.validate(); err != nil {
		return nil, err
	}
	n := &Node{env: env, endpoint: endpoint, config: config, methods: map[string]*method{}}
	n.life, n.end = env.WithCancel(context.Background())
	if env.Rare("rpc/few-calls-out") {
		n.config.CallsOut = min(fewCallsOut, config.CallsOut)
	}
	if env.Rare("rpc/few-calls-in") {
		n.config.CallsIn = 1
	}
	signal := env.NewSignal()
	n.calls.mu.Attach(signal)
	n.requests.mu.Attach(signal)
	n.coders.point.Attach(signal)
	n.outgoing.mu.Attach(signal)
	n.calls.start(env, n.config.CallsOut)
	n.requests.start(n.config.CallsIn)
	if config.Preloads {
		n.methods[methodPreload] = &method{name: methodPreload, inline: n.handlePiece}
	}
	if r, is := env.(reporter); is { // The simulator's Env is a reporter: it describes messages in its reports.
		r.DescribeMessages(new(describer).describe)
	}
	n.reporter, _ = env.(valueReporter)
	return n, nil
}

// Start returns a Node that listens on a TCP address, and serves in the task "rpc" until env's context ends. Before
// the Node serves, Start calls register, which registers the handlers; register may be nil.
func Start(env core.Env, address string, config Config, register func(*Node)) (*Node, error) {
	endpoint, err := env.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	n, err := New(env, endpoint, config)
	if err != nil {
		_ = endpoint.Close() // the error of New matters more
		return nil, err
	}
	if register != nil {
		register(n)
	}
	env.Go("rpc", func() { _ = n.Serve(env.Context()) }) // it returns only when the node shuts down
	return n, nil
}

// Addr returns the address that peers call.
func (n *Node) Addr() core.Address { return n.endpoint.Addr() }

// Serve receives messages until ctx ends or the endpoint is closed, and returns the reason. When it returns, the
// contexts of handlers have ended, and waiting and later calls return core.ErrClosed. Call it once, in a task of
// its own. With Config.Grace, the end of ctx only begins the grace period.
func (n *Node) Serve(ctx context.Context) error {
	if n.serving.Swap(true) {
		panic("rpc: Serve called twice")
	}
	stop := ctx
	if n.config.Grace > 0 {
		ctx = context.WithoutCancel(ctx)
	}
	ctx, cancel := n.env.WithCancel(ctx)
	defer n.end()
	defer n.calls.close()
	handlers := ctx
	if n.config.Grace > 0 {
		var endDrain func()
		handlers, endDrain = n.withGrace(stop, ctx)
		defer endDrain()
	}
	defer cancel()
	var f frame
	for {
		from, message, err := n.endpoint.Recv(ctx)
		if err != nil {
			return fmt.Errorf("rpc: serve: %w", err)
		}
		n.receive(handlers, from, message, &f)
	}
}

// receive handles one message, which it decodes into f. It must not wait, or a slow request would delay every
// reply.
func (n *Node) receive(ctx context.Context, from core.Address, message core.Message, f *frame) {
	if err := n.coders.decode(message.Body, f); err != nil || f.malformed() {
		n.counters.malformed.Add(1)
		return
	}
	if n.preloaded.size > 0 {
		n.preloaded.trim(n.env.Now())
	}
	sender := cmp.Or(message.Sender, from)
	switch f.kind {
	case request, preloadedRequest, notification:
		n.dispatch(ctx, Responder{
			node: n, from: from, to: sender, peer: message.Peer, id: f.id, class: message.Class,
		}, f)
	case reply, refusal:
		switch n.calls.answer(from, sender, f) {
		case late:
			n.counters.lateReplies.Add(1)
		case wrongSender: // the reply is from another peer than the one that was called
			n.counters.strangeReply.Add(1)
		case matched:
		}
	case cancellation:
		n.requests.cancel(requestKey{sender, f.id})
	}
}

// send encodes a frame and sends it.
func (n *Node) send(ctx context.Context, to core.Address, class core.Class, f *frame) error {
	if n.reporter != nil && f.body.value != nil {
		n.reporter.ReportValue(f.body.value)
	}
	return n.endpoint.Send(ctx, to, core.Message{Class: class, Body: n.coders.encode(f)})
}
