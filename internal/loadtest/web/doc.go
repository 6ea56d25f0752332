// Package web shows running jobs in a browser.
//
//	Start(address, handler)      serves until Stop, which also ends the pages that are open
//	NewPage(Result(source))      the page of one job, at its current state
//	NewPage(List(source))        a list of jobs
//
// Pages are the reports of package report, made again every second while somebody looks at it. The browser receives it
// as server-sent events and replaces the old one: it needs no library, no build and no other host. When the job has
// ended, the page is its final report, which can be saved and printed.
//
// A server that listens on a loopback address answers only requests for one: otherwise a web site could read results
// through a name that leads to 127.0.0.1.
//
//simvet:outside it serves HTTP
package web
