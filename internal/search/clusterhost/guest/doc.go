// Package guest runs an installed program that is not written in Go, such as PostgreSQL or Python, deterministically.
//
// The program is its unmodified binary, with the C library in the folder trap loaded into it, which catches its system
// calls. Its processes and threads, its tasks, take turns: one runs until it would wait, and says until when. Virtual
// time stands still meanwhile. So the host knows when a guest has done all that it can, and when its next timer is due.
// docs/internals/guests.md explains the library.
//
// A Program is a server that was found on this machine. A Snapshot has the files with which it starts, a Folder is a
// working copy of these, and a Machine is one life of the server in a Folder. Package servers knows the databases.
//
// Nothing outlives the host, however that ends: the kernel kills the guests when a pipe from the host closes, and a
// shell that waits on another pipe removes the folders. Only the cache remains, with the compiled library and the
// snapshots. The package works on Linux with glibc.
//
//simvet:outside it runs processes
package guest
