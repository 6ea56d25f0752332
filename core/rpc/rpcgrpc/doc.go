// Package rpcgrpc lets ordinary gRPC services and clients run on a [core.Env], and so in a simulated World.
//
// It takes the place of grpc.Server and grpc.ClientConn in the functions that protoc generates:
//
//	pb.RegisterOrdersServer(rpcgrpc.Server{Node: node}, service)         // node is an *rpc.Node of the server
//	client := pb.NewOrdersClient(rpcgrpc.Conn{Node: own, To: "server:80"}) // own is the client's node
//	order, err := client.Get(ctx, &pb.GetRequest{Id: 7})
//
// A call is one call of package rpc, so crashes, broken connections and slow links behave as for any other call, and
// a World decides when it arrives. Errors are those of package status, with their details: a server that cannot
// be reached is Unavailable, a context that has ended DeadlineExceeded or Canceled. Metadata of the client's
// context reaches the server.
//
// What is different from grpc-go:
//
//   - There are no streams: their methods respond with Unimplemented.
//   - There are no interceptors, call options, response headers or trailers.
//   - Give calls a context of rpc.WithTimeout, since context.WithTimeout uses the machine's clock.
//   - A service must use the Env for time, locks and randomness, like all code in a World.
//
//simvet:outside it uses grpc's messages and none of its goroutines
package rpcgrpc
