// Added to package runtime by windtunnel: the guard, for builds without the seccomp firewall of Linux. It ends a
// process that is about to do anything by which it could reach a real server without package net.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// The reasons for which the guard ends a process.
const (
	seededOwnSockets    = "it uses a socket without package net"
	seededStartsProcess = "it starts a process"
	seededCallsC        = "it calls C code"
)

// seededIsolatesPlainRun is set in a process that has the guard, and otherwise runs as usual.
var seededIsolatesPlainRun bool

func init() {
	seededIsolatesPlainRun = gogetenv(shm.GuardVariable) != ""
	if !seeded.on { // The process has no seeded scheduler.
		seededPlainZones = shm.Zones(gogetenv(shm.ZonesVariable)) // the folders in which it may write
	}
}

// seededNeedsLinux ends the process, whose test has then neither passed nor failed.
//
//go:linkname seededNeedsLinux
func seededNeedsLinux(why string) {
	seededRecord(shm.EntryNeedsLinux, "", why)
	print("windtunnel: the test needs Linux: ", why, "\n")
	exit(shm.ExitNeedsLinux)
}

// seededGuardProcess is called before the program starts a child process, for which this simulation cannot wait.
//
//go:linkname seededGuardProcess
func seededGuardProcess() {
	if seeded.on {
		seededNeedsLinux(seededStartsProcess)
	}
	seededGuardCall(seededStartsProcess)
}

// seededGuardCall is seededGuard for the stack of a goroutine, which must not move before a system call.
//
//go:nosplit
func seededGuardCall(why string) {
	if seededIsIsolated() || seededGuardsFiles() {
		systemstack(func() { seededGuard(why) })
	}
}

//go:linkname seededGuardSocket
//go:nosplit
func seededGuardSocket() { seededGuardCall(seededOwnSockets) }

// seededGuard ends the process, unless the call comes from the runtime, from os/user, from package net, which has its
// own checks, or from ops.Check, whose child process has the guard too. It runs on the system stack.
func seededGuard(why string) {
	caller := seededCallerOutside("runtime.", "syscall.", "internal/", "os.", "os/exec.")
	// An empty caller means the runtime only for calls of C: "go command.Run()" has an empty caller, too.
	isOwn := caller == "" && why == seededCallsC
	switch {
	case isOwn, seededHasPrefix(caller, "net.", "os/user.", "github.com/windtunnel/windtunnel/sim/ops."):
	case seededIsIsolated(): // the process must not reach the real network
		seededNeedsLinux(why)
	case why == seededStartsProcess, why == seededCallsC: // The check of file writes cannot see their writes.
		seededRefuse("") // ends the process
	}
}
