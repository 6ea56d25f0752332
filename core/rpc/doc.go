// Package rpc implements remote procedure calls over a core.Endpoint.
//
//	const greet rpc.Method[Name, Greeting] = "greet"
//
//	node, err := rpc.Start(env, ":7000", rpc.Config{}, func(node *rpc.Node) {
//		greet.Handle(node, handler) // func(ctx, from, Name) (Greeting, error)
//	})
//	greeting, err := greet.Call(ctx, node, peer, Name{"Ada"})
//
// [Start] and [Method] serve most programs. [New], [Handle], [Call] and [Notify] also offer other endpoints,
// priority classes and notifications, for messages that implement wire.Message.
//
// The terms:
//
//	Node       makes and serves calls over one endpoint; Serve is its only receiving task
//	call       a request whose sender waits for a reply; a notification is a request without a reply
//	handler    serves a method: in a task of its own (Handle), or inside the receiving task (HandleInline)
//	Responder  responds to one request; an inline handler may keep it and respond later
//	Code       the reason for a refusal, in a RemoteError
//
// The error of a call says what is known about its effect. If it matches core.ErrDefinite, the request certainly
// had no effect; if it matches core.ErrIndefinite, it may have had one. A *[RemoteError] in the chain is the
// peer's own response; without one the request was never sent, or was sent and got no response. A Node retries nothing,
// because only the caller knows whether a repeated request is harmless. A caller that retries uses a [RetryPolicy].
//
// A request carries the remaining time, not a time of day, so the clocks of two nodes need not agree. The callee
// counts from the arrival of the request, so its deadline is later than the caller's by the time on the network.
// A handler's context passes the deadline on to the calls that the handler makes. A caller that gives up before
// the deadline notifies the callee, best effort.
//
// For a graceful shutdown, set [Config].Grace and call [Node.Wait].
//
// A large request may need longer than its timeout on a narrow link: send it ahead with [Node.Preload].
//
// A reply is matched to its call by the call's id, and also by the peer if the call was addressed to a node name.
// Ids start at a random number for each Node, so neither a late reply nor one from before a restart completes
// another call. A response goes to the process that sent the request, even if another process has the same name;
// [Responder.Caller] is its address for calls in the other direction. Replies and cancellations have the class of
// their request, so a cancellation does not overtake the request that it cancels.
//
// Everything is bounded: outgoing calls, requests handled in tasks, the length of method names and error texts. A
// call or request that exceeds a bound is refused immediately, and counted in [Counters].
//
// Not guaranteed: that a request is handled at most once (a network that duplicates messages may deliver it again
// after it got a response), or any order between requests that are handled in tasks of their own.
package rpc
