// Package runserver lets the runs of a binary share its start: the initialization of its packages and TestMain.
//
// A run server is a test binary that has stopped where its first test begins, and continues from there for each
// request. The server's code is in internal/search/overlay/_std/full/runtime/server.go. A [Pool] decides when a server
// pays off and when it cannot be used. Serving never changes a run, and the caller executes each run that is not served
// in a new process.
//
// A start cannot be shared if it writes a file, leaves a file or a listener open, calls C code, starts a process or
// locks its thread. A test is not served if it uses a cluster, --with or --outside, if its runs may differ with the
// same seed, or if it takes more than a second of CPU time. A server needs amd64 and /proc/self/pagemap.
//
// A served run may still see stale values that the start has stored, such as its process ID or the content of a file.
// So the first served run with each failure, and an occasional other run, is repeated in a new process. If the two
// differ, the result of the new process counts, and later runs of the test are not served.
//
//simvet:outside it runs real processes
package runserver
