// Added to package os by windtunnel: the times of files.

package os

import _ "unsafe"

//go:linkname seededInBubble runtime.seededInBubble
func seededInBubble() bool

//go:linkname seededSeeksSocket runtime.seededSeeksSocket
//go:noescape
func seededSeeksSocket(path string)

//go:linkname seededFileChanged runtime.seededFileChanged
func seededFileChanged(device, inode uint64)

//go:linkname seededFileSet runtime.seededFileSet
func seededFileSet(stamp int64)

//go:linkname seededFileTime runtime.seededFileTime
func seededFileTime(device, inode uint64, stamp int64) int64

// seededFile identifies an open regular file. It is zero for other files, and outside of a simulated run.
type seededFile struct{ device, inode uint64 }

// write is called before the file is changed.
func (f seededFile) write() {
	if f.inode != 0 {
		seededFileChanged(f.device, f.inode)
	}
}
