// Added to package os by windtunnel: hooks that give files virtual times. Package runtime defines and documents them.

package os

import _ "unsafe"

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool // whether this goroutine runs in the simulation

//go:linkname seededSeeksSocket runtime.seededSeeksSocket
//go:noescape
func seededSeeksSocket(path string) // notes an attempt to reach a server's Unix socket

//go:linkname seededFileChanged runtime.seededFileChanged
func seededFileChanged(device, inode uint64) // notes that the program changes a file now

//go:linkname seededFileSet runtime.seededFileSet
func seededFileSet(stamp int64) // notes that the program sets a file's time

//go:linkname seededFileTime runtime.seededFileTime
func seededFileTime(device, inode uint64, stamp int64) int64 // returns when a file was changed

// seededFile identifies an open regular file. It is zero for other files, and outside of a simulated run.
type seededFile struct{ device, inode uint64 }

// write is called before the file is changed.
func (f seededFile) write() {
	if f.inode != 0 {
		seededFileChanged(f.device, f.inode)
	}
}
