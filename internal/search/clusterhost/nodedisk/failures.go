package nodedisk

import (
	"bytes"
	"io/fs"
	"syscall"

	"github.com/windtunnel/windtunnel/internal/abi/shm"
)

// Failures returns the latest paths that the programs of the disk could not write, and then the latest that they could
// not read. Each of the two lists begins with its newest entry.
func (d *Disk) Failures() (all []fs.PathError) {
	d.lock.Lock()
	defer d.lock.Unlock()
	add := func(op string, count uint64, ring *[shm.MaxFailures][shm.FailureBytes]byte) {
		for age := range min(count, shm.MaxFailures) {
			entry := ring[(count-1-age)%shm.MaxFailures]
			path, _, _ := bytes.Cut(entry[1:], []byte{0})
			all = append(all, fs.PathError{Op: op, Path: string(path), Err: syscall.Errno(entry[0])})
		}
	}
	add("write", d.shared.FailedWrites, &d.shared.WriteFailures)
	add("read", d.shared.FailedReads, &d.shared.ReadFailures)
	return all
}
