// Package dockerapi simulates the part of the Docker Engine API with which test libraries get a database. It runs no
// image: a container of a supported database is a node with the installed server, and this package does what the
// entry point and the client programs of the image would do. Everything else is a [Refusal].
//
// An [Engine] has no clock and no concurrency. Its [Host] feeds it the bytes of connections while no node runs. Each
// request is handled by a coroutine, which waits for the host's next call where Docker would block.
//
// A container differs from its image in three ways. Settings about the machine, such as listen_addresses and fsync, are
// ignored. Unless the tag has "alpine", PostgreSQL sorts text by ICU's en-US. Of the server's start, the log has only
// the lines that test libraries wait for. A container gets no faults until the test first uses its data.
//
//simvet:outside it is a part of the host of other processes
package dockerapi
