// Package overlay runs ordinary Go tests under schedules that a seed determines, on the user's own toolchain.
//
//	Toolchain  a Go installation; Prepare makes its overlay
//	Overlay    changed copies of some files of the standard library, for go test -overlay
//	Run        one test in a process of its own, under one schedule; Result is what happened
//
// The toolchain itself is not changed. Built with the overlay, a test binary behaves as usual, unless a Run starts it:
// then the whole program runs in a bubble as made by testing/synctest, one goroutine at a time, with virtual time and
// with loopback connections in memory. The order in which goroutines run, random numbers, the order of maps and the
// clock follow from the Run alone, so it can be repeated exactly.
//
// A schedule is a list of delays. Without any, goroutines run first come, first served. A Delay preempts one goroutine
// at one of its points: the operations by which goroutines synchronise, such as those on channels, locks and
// atomics. The goroutine continues when no other can run. A Strategy draws delays from a seed.
//
// The folder _std has the Go files that are added to the standard library. The folder patches has the edits by which
// existing files call them, grouped by purpose, each with its reason. Prepare finds the place of each edit by its
// text, and refuses a toolchain in which that text does not occur exactly as often as expected. An edit may be for some
// releases of Go only, and a release that the edits are not made for is refused.
//
// The package works on Linux, macOS and Windows, and depends on no other module. Off Linux, Start returns an error for
// a test that starts a process, or that could reach a real server by C code or by system calls of its own.
//
// # The parts
//
// An overlay consists of the part core, of either full or portable, and of the parts of its system. Each is a folder of
// _std and of patches. To learn how a run is decided, begin with queue.go and points.go in _std/core/runtime.
//
//	core      the scheduler, the clock, the records and the sockets in memory
//	full      what needs Linux: the disk and the host of a node, the run server, and child processes
//	portable  its replacement on macOS and Windows; the build tag windtunnel_portable selects it on Linux
//
// The process that starts a run is its host. It writes the plan into shared memory (package shm). The runtime and
// package testing append their records there, so the records survive a crash.
//
// A failure file names each point by its number, but the standard library takes different locks on each system. So that
// a file replays on all systems, the parts portable and windows add the points that only Linux has, and remove the
// points that Linux lacks.
//
// # Changing the overlay
//
//   - Keep logic in _std, and patches short. Limit a patch with "from 1.27" or "until 1.26" where releases differ.
//   - To support a release of Go, add it to gotool.Releases. The tests then name the patches that do not fit.
//   - Do not allocate in the scheduler or around a system call, because that moves the program's own data.
//   - The arguments of a system call may point to the goroutine's stack, which must not move. Use go:nosplit and
//     systemstack. Only the linker checks such functions, so also link a program with -gcflags='all=-N -l' and with
//     -race.
//   - If you add state to shm.Run outside of its Results, reset it in the run server's reset.
//   - Failure files name delays by goroutine and point. A change that renumbers these needs a new settings.Features, so
//     that stored files keep their runs.
//   - The code of sim/cluster runs within the test. A new lock there adds points, and so does a new field in a message
//     of package control, because encoding/json caches each field.
//
// These commands check a change:
//
//	go test ./internal/search/overlay -tags=long                  the patches fit, and pass go vet for each system
//	make system PKG=./internal/search/overlay                     the behaviour
//	make full PKG=./internal/search/overlay RUN=EachRelease       the same with each release of Go
//	make full PKG=./cmd/windtunnel RUN=GosOwnTests                the tests of the standard library, searched
//
//simvet:outside it builds and runs programs
package overlay
