// Added to package syscall by windtunnel: the files that a seeded test opens, and its signal handlers.

package syscall

import _ "unsafe"

//go:linkname seededOpens runtime.seededOpens
func seededOpens(path string) // tells the runtime that the program is about to open a file

// seededNotify passes a signal to package signal, and reports whether the program handles it. It is nil in a program
// without that package, and in one that runs as usual.
//
//go:linkname seededNotify
var seededNotify func(Signal) bool
