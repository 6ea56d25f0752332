// Added to package runtime by windtunnel: a test whose localhost has simulated servers. See shm.Local.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

// seededLocal returns the simulated servers on localhost, or nil if the process has none.
//
//go:linkname seededLocal
func seededLocal() *shm.Local {
	if seededNode == nil || seededNode.Local.Count == 0 {
		return nil
	}
	return &seededNode.Local
}

// seededLocalBegin is called before the packages are initialised: they may already use the servers.
func seededLocalBegin() {
	if seededLocal() != nil {
		seededStartServing() // the node begins to take part in the cluster
	}
}

// seededLocalMark sets a timestamp field of shm.Local to the virtual time, unless the field is set already.
//
//go:linkname seededLocalMark
func seededLocalMark(moment *uint64) {
	if *moment == 0 {
		*moment = uint64(seeded.bubble.now)
	}
}

// seededRefusesChildren reports whether the program may start no process.
//
//go:linkname seededRefusesChildren
func seededRefusesChildren() bool {
	local := seededLocal()
	return local != nil && local.NoChildren != 0
}
