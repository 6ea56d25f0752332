// Package web shows running jobs in a browser.
//
//	Start(address, handler)      serves until Stop, which also ends the pages that are open
//	NewPage(Result(source))      the page of one job, at its current state
//	NewGatePages(gate, connect)  a gate's list of jobs, their pages, and the results that it keeps
//
// A page is a report of package report, rendered again every second while somebody looks at it. The browser asks for
// each version, and changes only what differs: it needs no library, no build and no other host. When the job has ended,
// the page is its final report, which can be saved and printed.
//
// A server that listens on a loopback address responds only to requests whose Host is a loopback address. Otherwise a
// web site could read results through a name that resolves to 127.0.0.1 (DNS rebinding).
//
//simvet:outside it serves HTTP
package web
