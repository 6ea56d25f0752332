package lockservice

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Lease is how long a lock is granted for; encoding is the time that a client needs to prepare a write.
const (
	Lease    = 300 * time.Millisecond
	encoding = 5 * time.Millisecond
)

// Request is what clients send to both services; each uses the fields that it needs.
type Request struct {
	Token uint64 // fencing token of the lease that the client holds
	Value uint64 // to be written
}

// Fields describes the message to the codec.
func (m *Request) Fields(c *wire.Coder) {
	c.Uint64(1, &m.Token)
	c.Uint64(2, &m.Value)
}

// Reply has the new lease's token, or the store's value.
type Reply struct{ Number uint64 }

// Fields describes the message to the codec.
func (m *Reply) Fields(c *wire.Coder) { c.Uint64(1, &m.Number) }

// serve listens for calls at an address. register adds the handlers before the first call can arrive.
func serve(env core.Env, address core.Address, register func(*rpc.Node)) (*rpc.Node, error) {
	return rpc.Start(env, string(address), rpc.Config{Timeout: time.Second}, register)
}

// ServeLocks grants one lock to one client at a time.
func ServeLocks(env core.Env, address core.Address) error {
	var token uint64
	var until core.Instant // when the lease of that token expires
	lock := env.NewLocker()
	acquire := func(context.Context, core.Address, *Request) (*Reply, error) {
		lock.Lock()
		defer lock.Unlock()
		if env.Now() < until {
			return nil, rpc.Busy
		}
		token++
		until = env.Now().Add(Lease)
		return &Reply{token}, nil
	}
	release := func(_ context.Context, _ core.Address, in *Request) (*Reply, error) {
		lock.Lock()
		defer lock.Unlock()
		if in.Token == token {
			until = env.Now()
		}
		return &Reply{}, nil
	}
	_, err := serve(env, address, func(node *rpc.Node) {
		rpc.Handle(node, "acquire", acquire)
		rpc.Handle(node, "release", release)
	})
	return err
}

// The store notes Stored for each write that it accepts, and Fenced for each request that it rejects.
type (
	Stored struct{ Token, Value uint64 }
	Fenced struct{ Token, Highest uint64 }
)

// AppendText describes the write.
func (s Stored) AppendText(b []byte) []byte {
	return fmt.Appendf(b, "stored %d under token %d", s.Value, s.Token)
}

// AppendText describes the rejected request.
func (f Fenced) AppendText(b []byte) []byte {
	return fmt.Appendf(b, "turned away token %d, has seen %d", f.Token, f.Highest)
}

// ServeStore keeps a number. With fencing it rejects requests whose token is lower than the highest so far.
func ServeStore(env core.Env, address core.Address, fencing bool) error {
	var value, highest uint64
	lock := env.NewLocker()
	handle := func(node *rpc.Node, name string, apply func(in *Request)) {
		rpc.Handle(node, name, func(_ context.Context, _ core.Address, in *Request) (*Reply, error) {
			lock.Lock()
			defer lock.Unlock()
			if fencing && in.Token < highest {
				env.Note(Fenced{in.Token, highest})
				return nil, rpc.Conflict
			}
			highest = max(highest, in.Token)
			apply(in)
			return &Reply{value}, nil
		})
	}
	_, err := serve(env, address, func(node *rpc.Node) {
		handle(node, "read", func(*Request) {})
		handle(node, "write", func(in *Request) {
			value = in.Value
			env.Note(Stored{in.Token, in.Value})
		})
	})
	return err
}

// Client increments the number.
type Client struct {
	env          core.Env
	node         *rpc.Node
	locks, store core.Address
}

// NewClient returns a client at an address that uses a lock service and a store.
func NewClient(env core.Env, address, locks, store core.Address) (*Client, error) {
	node, err := serve(env, address, nil)
	return &Client{env: env, node: node, locks: locks, store: store}, err
}

// ErrLeaseOver means that the lease expired before the write was sent.
var ErrLeaseOver = errors.New("the lease is over")

// Increment adds one to the number under the lock. After an error that matches core.ErrIndefinite the number may
// have been written; after any other error it was not.
func (c *Client) Increment(ctx context.Context) error {
	until := c.env.Now().Add(Lease) // a lower bound: the lease begins later than this
	granted, err := c.call(ctx, c.locks, "acquire", Request{})
	if err != nil {
		return err
	}
	token := granted.Number
	read, err := c.call(ctx, c.store, "read", Request{Token: token})
	if err != nil {
		return err
	}
	if c.env.Now() >= until {
		return ErrLeaseOver
	}
	// This is the bug: however short the interval, the lease may have expired when the write arrives.
	if err = c.env.Sleep(ctx, encoding); err != nil {
		return err
	}
	if _, err = c.call(ctx, c.store, "write", Request{Token: token, Value: read.Number + 1}); err != nil {
		return err
	}
	_, _ = c.call(ctx, c.locks, "release", Request{Token: token}) // if the release is lost, the lease expires
	return nil
}

func (c *Client) call(ctx context.Context, to core.Address, method string, in Request) (Reply, error) {
	return rpc.Call[Reply](ctx, c.node, to, core.Normal, method, &in)
}
