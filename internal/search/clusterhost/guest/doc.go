// Package guest runs an installed program that is not written in Go, such as PostgreSQL or Python, deterministically.
//
// The program is its unmodified binary, with the C library in the folder trap loaded into it, which catches its system
// calls. Its processes and threads, called tasks, take turns: a task runs until it would wait, and reports the deadline
// of its wait. Virtual time stands still meanwhile. So the host knows when a guest has done all that it can, and when
// its next timer is due.
//
// A Program is a server that was found on this machine. A Snapshot has the files with which it starts, a Folder is a
// working copy of these files, and a Machine is the server in a Folder from one start until it stops. Package servers
// knows the databases.
//
// Nothing outlives the host, however that ends: the kernel kills the guests when a pipe from the host closes, and a
// shell that waits on another pipe removes the folders. Only the cache remains, with the compiled library and the
// snapshots. The package works on Linux with glibc.
//
// # The path of a system call
//
// On amd64, the library turns on syscall user dispatch. A call from anywhere but one page of the library, called the
// gate, then raises SIGSYS, whether it comes from libc, a runtime or generated code. On arm64, a seccomp filter raises
// that signal instead (arm64.c). The library also redirects the clocks of the vDSO, and makes rdtsc and cpuid fault.
//
// The kernel keeps memory, files, pipes, unix sockets and signals. Only one task runs at a time, so a call that does
// not wait is deterministic. The library emulates waits, futexes, clocks, random numbers and IDs. TCP and UDP sockets
// live in memory that the host shares. A call without a row in call_table.h fails with ENOSYS, and the search prints
// its name.
//
//	call_table.h, calls.c  one row for each system call, and the dispatch
//	layout.h               the shared memory; make generate writes it from the Go types
//	turns.c, futexes.c     which task runs, and how it waits; spins.c ends the turn of a loop
//	sockets.h, disk.h      declare the files for the network, and for paths and power cuts
//	confine.c              what the kernel enforces behind the library
//
// Computing takes no virtual time, so turns alone would seldom interleave two requests. A run therefore chooses a class
// of system calls, and a task asks the host before each call of that class whether it is delayed. Databases get no such
// delays.
//
// # Files outside the disk
//
// A guest can read the files of the test and of the machine, and its first write copies such a file to its disk. A
// descriptor that was opened before the copy still reads the original. A read lock of fcntl on an original, and any
// lock on a file of the machine, block no other process.
//
// # Confinement
//
// A seccomp filter allows only unix sockets, and Landlock allows changes only within the folders of the node. Neither
// needs privileges. This prevents accidents, but is no defence against a hostile program, which can read all that the
// user can.
//
//simvet:outside it runs processes
package guest
