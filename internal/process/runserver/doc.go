// Package runserver lets the runs of a binary share its start: the initialization of its packages and TestMain.
//
// A run server is a test binary that has stopped where its first test begins, and continues from there for each
// request. Its side is in the overlay's full/runtime/server.go. A [Pool] decides when a server pays off and when it
// cannot be used. Serving never changes a run, and the caller executes each run that is not served in a new process.
//
// A start cannot be shared if it writes a file, leaves a file or a listener open, calls C code, starts a process or
// locks its thread. A test is not served if it uses a cluster, --with or --outside, if its runs may differ with the
// same seed, or if it takes more than a second of CPU time. A server needs amd64 and /proc/self/pagemap.
//
// A served run sees the process ID that the start has stored, and the files that the start has read. So the first
// served run with each failure, and an occasional other run, is repeated in a new process. If the two differ, the new
// process counts, and the test is no longer served.
//
//simvet:outside it runs real processes
package runserver
