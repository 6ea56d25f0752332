// Package http sends real HTTP/1.1 and HTTP/2 requests. Engine implements load.Engine. Client sends single requests
// and returns their responses, for engines with workflows of their own.
//
// Package arrivals releases the arrivals on time and runs the goroutines that send.
//
// A request is exactly what the target specifies: no User-Agent, no Accept-Encoding, no proxy. Header names are
// sent as written, except in HTTP/2, where they are in lower case.
//
// # One arrival, one request
//
// The package manages its own connections, because net/http's pool resends some requests by itself. Here a request
// is sent again only if the target certainly has not processed it:
//
//   - an idle connection turned out to be closed when the request was written to it
//   - the target closed the connection before any of the request had arrived (known on Linux: with its FIN, the
//     target's kernel acknowledges the bytes that have arrived)
//   - HTTP/2: the target refused the stream, or excluded it by the last request named in a GOAWAY frame
//
// In the first two cases it is sent once more; with HTTP/2 up to seven times, with the pauses of net/http, within its
// timeout.
//
// Requests that are sent again after part of them had been written are counted (stats.Counts.Resent).
//
// With HTTP/2, requests share a connection only after the target's settings have arrived, which limit the concurrent
// requests. Until it is known whether a target speaks HTTP/2, requests wait for the first connection, and fail if it
// fails. If a request has timed out on a connection that seems dead, other requests use a new connection until
// something is received on the first.
//
// # Connections
//
// To one origin (scheme, host and port) there are never more connections than requests in flight, or than
// load.Target.Connections, except that each Call.User has its own.
// A request that has to wait because of that maximum really waits for the target, which keeps all connections busy. So
// the wait is part of the phase Connect. It does not use up the request's timeout, but a request that has waited for as
// long as its timeout fails. Connections to the 1,000 origins used last are kept.
//
// A connection is made only to a target that Config.Targets and load.Target.Allowed allow. That holds for a proxy and
// the host behind it, and for the hosts of redirects.
//
// # How a request ends
//
//	a response with a status under 400       OK
//	a response with another status           Failed
//	no connection: refused, no such host,
//	TLS, or none free or made in time        Failed: certainly not sent
//	no file, port or memory to connect       NotSent, also after a redirect
//	a connection, but no complete response:
//	timeout, broken, attempt stopped         Unknown: it may have reached the target
//
// Each sample names its cause. Error texts that could quote a response or a URL are not shown.
//
// Responses are read to their end and discarded, up to Config.MaxAnswer; a longer response is not read further, and its
// connection is closed. A sample ends with the last byte that is read. Values for later workflows are taken from
// the first OK response that has them, after its sample has ended.
//
// This package is exempt from the determinism rules: it uses goroutines, channels and the machine's clock.
//
//simvet:outside it sends real requests; simulated workers use the scripted engine
package http
