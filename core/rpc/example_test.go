package rpc_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/transport"
)

const greet rpc.Method[string, string] = "greet"

// greetings registers the handlers of a node, real or simulated, that responds to a name with a greeting.
func greetings(node *rpc.Node) {
	greet.Handle(node, func(_ context.Context, from core.Address, name string) (string, error) {
		if name == "" {
			return "", rpc.Errorf(rpc.Invalid, "%s sent no name", from)
		}
		return "Hello, " + name, nil
	})
}

// Two nodes over loopback TCP.
func Example() {
	ctx := context.Background()
	start := func(name string) (*rpc.Node, func()) {
		process, err := transport.New(transport.Config{Name: name})
		if err != nil {
			panic(err)
		}
		node, err := rpc.Start(process.Env(), "127.0.0.1:0", rpc.Config{}, greetings)
		if err != nil {
			panic(err)
		}
		return node, func() { _ = process.Stop(ctx) }
	}
	server, stop := start("server")
	defer stop()
	client, stop := start("client")
	defer stop()

	reply, err := greet.Call(ctx, client, server.Addr(), "Ada")
	fmt.Println(reply, err)

	_, err = greet.Call(ctx, client, server.Addr(), "")
	fmt.Println(errors.Is(err, rpc.Invalid), errors.Is(err, core.ErrDefinite))

	_, err = client.Call(ctx, server.Addr(), core.Normal, "sing", nil)
	var remote *rpc.RemoteError
	fmt.Println(errors.As(err, &remote), remote)
	// Output:
	// Hello, Ada <nil>
	// true true
	// true unknown method: sing
}
