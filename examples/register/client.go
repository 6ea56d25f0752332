package register

import (
	"context"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Value is what clients write and read.
type Value struct{ Text string }

// Fields describes the message to the codec.
func (v *Value) Fields(c *wire.Coder) { c.String(1, &v.Text) }

// Offer registers the handlers for clients' reads and writes. Call it before the node serves.
func (s *Server) Offer(node *rpc.Node) {
	rpc.Handle(node, "read", func(ctx context.Context, _ core.Address, _ *Value) (*Value, error) {
		return s.do(ctx, &request{reads: true})
	})
	rpc.Handle(node, "write", func(ctx context.Context, _ core.Address, in *Value) (*Value, error) {
		return s.do(ctx, &request{value: in.Text})
	})
}

// do starts an operation and waits for its response, in the task of the call.
func (s *Server) do(ctx context.Context, request *request) (*Value, error) {
	request.done = core.NewLatch(s.env)
	if !s.inbox.Put(input{request: request}) {
		return nil, rpc.Busy
	}
	if err := request.done.Wait(ctx, core.Forever); err != nil {
		return nil, err // the operation continues
	}
	switch answer := request.answer; answer.Outcome {
	case Done:
		return &Value{answer.Value}, nil
	case Refused:
		return nil, rpc.Busy
	default:
		return nil, rpc.Deadline
	}
}

// Client reads and writes through any server, which the caller chooses. It never retries: a retried write is two
// writes, and the second may restore a value that another client has overwritten meanwhile.
type Client struct{ node *rpc.Node }

// NewClient returns a client that calls from the node.
func NewClient(node *rpc.Node) *Client { return &Client{node} }

// Read returns the register's value. If it returns an error, the read had no effect.
func (c *Client) Read(ctx context.Context, server core.Address) (string, error) {
	read, err := rpc.Call[Value](ctx, c.node, server, core.Normal, "read", &Value{})
	return read.Text, err
}

// Write changes the register's value. After an error that matches core.ErrIndefinite the write may have taken
// effect, or may still do so; after any other error it has not.
func (c *Client) Write(ctx context.Context, server core.Address, value string) error {
	_, err := rpc.Call[Value](ctx, c.node, server, core.Normal, "write", &Value{value})
	return err
}
