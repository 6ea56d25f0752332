// Added to package runtime by windtunnel: when files were changed, in the program's virtual time. The file system
// itself has real times. seeded is the state of the run, and the names that windtunnel adds begin with that word.

package runtime

import (
	shm "internal/goos"
	_ "unsafe"
)

const (
	seededFiles    = 1 << 14 // the number of slots in seededChanges
	seededDay      = 24 * 3600 * 1e9
	seededFileTick = 20e6 // ns by which the time of a file may be earlier than the clock
)

// seededFile is a file that the program has changed, or seen.
type seededFile struct {
	device, inode uint64
	changed       int64 // the time of the change, in virtual time
	stamp         int64 // the file system's time for that change; 0: not read yet
}

// seededChanges is a hash table of files by device and inode, in which a collision replaces the earlier entry. Times
// that the program has set explicitly are stored here too, under the fake device seededSet.
var seededChanges [seededFiles]seededFile

const seededSet = 1<<64 - 1

var seededRealStart int64 // when the program began, in real time

func seededFileOf(device, inode uint64) (f *seededFile, known bool) { // returns the file's slot
	f = &seededChanges[seededHash(0, device, inode)%seededFiles]
	return f, f.device == device && f.inode == inode
}

// seededFileChanged is called when the program changes a file.
//
//go:linkname seededFileChanged
func seededFileChanged(device, inode uint64) {
	f, _ := seededFileOf(device, inode)
	*f = seededFile{device: device, inode: inode, changed: seededMachineTime()}
}

// seededFileSet is called when the program sets the time of a file.
//
//go:linkname seededFileSet
func seededFileSet(stamp int64) {
	if seeded.bubble != nil {
		seededFileChanged(seededSet, uint64(stamp))
	}
}

// seededFileTime returns when a file was changed. stamp is what the file system says.
//
//go:linkname seededFileTime
func seededFileTime(device, inode uint64, stamp int64) int64 {
	if !seeded.on || seeded.bubble == nil || seededOwnsDisk() { // a simulated disk already has virtual times
		return stamp
	}
	if seeded.run.Started == 0 { // No test has begun, so record that the process's start has read the time of a file.
		seeded.run.Start.Clock |= shm.ClockOfFiles
	}
	if _, set := seededFileOf(seededSet, uint64(stamp)); set {
		return stamp
	}
	// A file from before this process is shifted by whole days, so that all runs on one day see the same time.
	if stamp < seededRealStart-seededFileTick {
		if began := shm.Epoch + seeded.run.ClockShift; stamp > began {
			stamp -= (seededRealStart - began + seededDay) / seededDay * seededDay
		}
		return stamp
	}
	f, known := seededFileOf(device, inode)
	if known && f.stamp == 0 {
		f.stamp = stamp
	}
	if !known || f.stamp != stamp { // changed by another process, or in a way that is not followed
		*f = seededFile{device, inode, seededMachineTime(), stamp}
	}
	return f.changed
}

// seededRealTime returns the time of the real machine, in ns since 1970.
func seededRealTime() int64 {
	sec, nsec, _ := time_now()
	return sec*1e9 + int64(nsec)
}
