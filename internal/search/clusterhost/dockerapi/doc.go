// Package dockerapi simulates the part of the Docker Engine API with which test libraries get a database. It runs no
// image: a container of PostgreSQL, Redis or Valkey is a node with the installed server, and this package does what the
// entry point and the client programs of the image would do. Everything else is a [Refusal].
//
// An [Engine] has no clock and no concurrency. Its [Host] feeds it the bytes of connections while no node runs. Each
// request is handled by a coroutine, which waits for the host's next call where Docker would block.
//
//simvet:outside it is a part of the host of other processes
package dockerapi
