// Package rpchttp lets ordinary net/http code run on a [core.Env], and so in a simulated World.
//
// A node serves an [http.Handler], and another node's [http.Client] reaches it:
//
//	rpchttp.Serve(node, mux) // node is an *rpc.Node of the server, and own is the client's
//	client := rpchttp.NewClient(env, rpchttp.Transport{Node: own}, time.Second)
//	response, err := client.Get("http://server:80/orders/7")
//
// Both speak the protocol of package rpc, also on a real network. So a browser or curl cannot reach [Serve], and
// [Transport] reaches no real HTTP server. For these, give the deployed program's handler to an [http.Server], and
// [http.DefaultTransport] to [NewClient].
//
// The host of the URL is the server's address, as [core.Env] names it; the port is 80 if there is none. A request
// and its response are one call of package rpc, so deadlines, cancellation, crashes and broken connections behave as
// for any other call, and a World decides when each arrives. An error of a call is in the chain of the client's
// error: errors.Is with core.ErrDefinite says that the request certainly had no effect.
//
// What is different from a real HTTP server:
//
//   - Bodies are sent as a whole. They must fit into a message (4 MiB by default); a handler cannot flush, hijack
//     the connection or send trailers.
//   - [http.Client].Timeout uses the machine's clock, and fails a simulated run. Use [NewClient], or give the request
//     a context of rpc.WithTimeout. Without either, a request ends after rpc.Config.Timeout.
//   - The counterpart of [http.Server.Shutdown] is rpc.Config.Grace.
//   - A panic of a handler is not recovered: it fails the run, or ends the node.
//   - A handler runs in a task of its own. It must use the Env for time, locks and randomness, like all code in a
//     World.
//
//simvet:outside it uses net/http's messages and none of its goroutines
package rpchttp
