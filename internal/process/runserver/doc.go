// Package runserver lets the runs of a binary share its start: the initialization of its packages and TestMain.
//
// A run server is a test binary that has stopped where its first test begins, and continues from there for each
// request. Its side is in the overlay's full/runtime/server.go. A [Pool] decides when a server pays off and when it
// cannot be used. It never changes a run: whatever it does not serve, the caller runs in a new process.
//
//simvet:outside it runs real processes
package runserver
