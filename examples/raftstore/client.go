package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// Client is a session with the store. It does one operation at a time.
type Client struct {
	env     core.Env
	rpc     *rpc.Node
	servers []core.Address
	timeout time.Duration
	last    operationID
	server  int // the client stays with this server until an attempt fails
}

// NewClient returns a client that calls the first of the servers through node. After timeout, it tries the next one.
func NewClient(env core.Env, node *rpc.Node, servers []core.Address, timeout time.Duration) *Client {
	id := operationID{Client: env.Rand().Uint64()}
	return &Client{env: env, rpc: node, servers: servers, timeout: timeout, last: id}
}

// Put sets the value of a key. After an error, it may or may not have done so.
func (c *Client) Put(ctx context.Context, key, value string) error {
	_, err := c.do(ctx, request{Write: true, Key: key, Value: value})
	return err
}

// Get returns the value of a key. It sees all writes that had returned before.
func (c *Client) Get(ctx context.Context, key string) (value string, found bool, err error) {
	r, err := c.do(ctx, request{Key: key})
	return r.Value, r.Found, err
}

// do sends a request to the servers in turn, until one responds or ctx ends.
func (c *Client) do(ctx context.Context, r request) (response, error) {
	c.last.Sequence++
	r.ID = c.last
	for {
		attempt, cancel := rpc.WithTimeout(c.env, ctx, c.timeout)
		result, err := doMethod.Call(attempt, c.rpc, c.servers[c.server], r)
		cancel()
		if err == nil || errors.Is(err, rpc.Invalid) || errors.Is(err, Full) { // Full: the store has no room
			return result, err
		}
		c.server = (c.server + 1) % len(c.servers)
		if c.env.Sleep(ctx, c.timeout/4) != nil {
			// This error does not match core.ErrDefinite, because an earlier attempt may have had an effect.
			return response{}, fmt.Errorf("no server has responded in time; the last error was: %s", err.Error())
		}
	}
}
