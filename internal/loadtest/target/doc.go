// Package target is a small HTTP server to test against, which reports exactly what it received.
//
// It responds to every path and method with 200 after a configured latency, or with 500 for a configured share of the
// requests. As a shop it has routes with a login and carts instead. Its report is a JSON file, for comparison with the
// load generator's counts:
//
//	received    requests whose header arrived completely, whatever happened to them afterwards
//	answered    requests whose response was written to the connection
//	ok, failed  answered requests with a status under 400, and with any other status
//
// A request whose client gives up counts as received but not answered. The report is replaced once a second and
// when the server ends, so a kill loses at most one second of it. Complete means that the server shut down with
// nothing in flight.
//
//simvet:outside an HTTP server on a real port
package target
