// Added to package runtime by windtunnel: the disk of the program.
//
// The program works on real files, below a folder that it takes for its root. What it does to them is recorded in
// memory that outlives this process. From that, the process that started it, the host, works out what is left when the
// power fails. Nothing is ever synced here.
//
// The records are made around the system calls of package syscall, through which golang.org/x/sys/unix goes, too. The
// arguments are numbers that may point to the goroutine's stack. It must not move meanwhile, so everything here runs on
// the system's stack, and only this goroutine runs.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

const (
	seededDiskCopied = 256 << 10 // bytes of the longest change whose data a record has; others are read from the file
	seededDiskMaps   = 1024      // files that are mapped at a time
	seededDiskCut    = 197       // how the process ends when the power fails
)

// seededDisk is what this process knows of its disk.
var seededDisk struct {
	memory   *shm.Disk    // nil: the program uses the files of the machine
	draws    uint64       // random numbers for what fails
	streams  [3][2]uint64 // device and inode of the standard streams, which may be on the device of the disk
	maps     [seededDiskMaps]seededDiskMapping
	mapsUsed int // the others have always been free

	pid     []byte                  // the name of this process in /proc
	binary  []byte                  // its path on the machine
	program []byte                  // its path for the program; empty: the same
	texts   [2 * seededMaxPath]byte // has those three

	// These are for the current system call.
	creates bool // it opens a file that does not exist
	times   [4]int64
	paths   [2][seededMaxPath]byte
	pending [2 * seededMaxPath]byte
	link    [seededMaxPath]byte
	folder  [seededMaxPath]byte
	names   [1 << 16]byte
}

// seededDiskInit reads from the environment whether the program has a disk. The process must have only one thread.
func seededDiskInit() {
	fd, ok := seededDescriptor(shm.DiskVariable + "=")
	if !ok {
		return
	}
	m := (*shm.Disk)(seededMap(fd, unsafe.Sizeof(shm.Disk{})))
	if m.Magic != shm.DiskMagic {
		throw("windtunnel: this program was built by another version")
	}
	const setFlags, closeOnExec = 2, 1
	seededSystemCall(diskFcntl, uintptr(m.Request), setFlags, closeOnExec, 0)
	seededSystemCall(diskFcntl, uintptr(m.Answer), setFlags, closeOnExec, 0)
	for fd := range seededDisk.streams {
		s, _ := seededDiskStat(uintptr(fd))
		seededDisk.streams[fd] = [2]uint64{s[0], s[1]}
	}
	seededDisk.memory = m
	pid, _ := seededSystemCall(diskGetpid, 0, 0, 0, 0)
	m.Pid = uint64(pid)
	seededDiskNameProcess()
	seededDiskLandlock()
}

// seededHasDisk reports whether the running goroutine's system calls are about the program's own disk.
//
//go:linkname seededHasDisk
//go:nosplit
func seededHasDisk() bool { return seededDisk.memory != nil && getg().bubble != nil }

// seededDiskBefore is called before a system call: its number and its arguments, which it may change. If done is true,
// the call must not be made.
//
//go:linkname seededDiskBefore
//go:nosplit
func seededDiskBefore(call *[7]uintptr) (result, errno uintptr, done bool) {
	syncs := false
	systemstack(func() { errno, done, syncs = seededDiskBegin(call) })
	if syncs {
		errno, done = seededDiskSync(call), true // none of its arguments points to the stack
	}
	if errno != 0 {
		result = ^uintptr(0)
	}
	return result, errno, done
}

// seededDiskAfter is called after a system call, with the arguments that seededDiskBefore has left, and returns its
// result.
//
//go:linkname seededDiskAfter
//go:nosplit
func seededDiskAfter(call *[7]uintptr, result, errno uintptr) uintptr {
	m, changed, slow := seededDisk.memory, false, false
	systemstack(func() {
		if errno == 0 {
			used := m.Used
			result = seededDiskEnd(call, result)
			changed = m.Used != used
		}
		if m.CutAt != 0 && m.Operations == m.CutAt {
			seededDiskPowerCut()
		}
		slow = m.Slow != 0 && (changed || seededDiskReads(call[0]) && seededDiskIsFile(call[1]))
	})
	// From here on the stack may move: the call has had its effect.
	if slow {
		m.Slowed++
		timeSleep(int64(m.Slow))
	}
	if changed {
		seededPoint()
	}
	return result
}

// seededDiskBegin does what is to be done before a system call. syncs says that seededDiskSync takes its place.
func seededDiskBegin(call *[7]uintptr) (errno uintptr, done, syncs bool) {
	seededDiskModernise(call)
	if call[0] == diskOpenat {
		seededDiskCopyBorrowed(call)
	}
	errno = seededDiskRefuses(call)
	if errno == 0 {
		errno = seededDiskResolve(call)
	}
	if errno != 0 {
		return errno, true, false
	}
	switch call[0] {
	case diskOpenat:
		if call[3]&openCreate != 0 {
			_, exists := seededDiskStatAt(call[1], call[2], true)
			seededDisk.creates = !exists
		}
	case diskMunmap:
		seededDiskUnmap(call[1], call[2])
		return 0, false, false
	case diskMprotect:
		seededDiskProtect(call[1], call[2], call[3])
		return 0, false, false
	case diskMsync:
		const async = 1
		m := seededDiskMapped(call[1])
		return 0, m != nil && call[3]&async != 0, m != nil && call[3]&async == 0
	case diskFsync, diskFdatasync:
		s, ok := seededDiskStat(call[1])
		return 0, false, ok && s.isOurs()
	case diskSync, diskSyncfs:
		return 0, false, true
	}
	if seededDiskReads(call[0]) {
		errno = seededDiskFails(call[1])
		return errno, errno != 0, false
	}
	if !seededDiskChanges(call) {
		return 0, false, false
	}
	seededDiskOperation()
	if fd := seededDiskTarget(call); fd != 0 {
		errno = seededDiskFails(fd)
		if errno == 0 {
			errno = seededDiskDenies(call, fd)
		}
	}
	return errno, errno != 0, false
}

// seededDiskOperation counts an operation, at which the power may fail.
func seededDiskOperation() {
	m := seededDisk.memory
	m.Operations++
	if m.Describe != 0 || m.Operations == m.CutAt {
		m.Place.TextLen = 0
		var stack unwinder
		var pcs [32]uintptr
		stack.init(getg().m.curg, unwindSilentErrors)
		(*seededTaken)(&m.Place).writeStack(pcs[:tracebackPCs(&stack, 0, pcs[:])],
			"runtime.", "syscall.", "internal/", "os.", "io.", "bufio.", "golang.org/x/sys/")
	}
	if m.Operations == m.CutAt && m.CutAfter == 0 {
		seededDiskPowerCut()
	}
}

func seededDiskPowerCut() {
	seededDisk.memory.Cut = 1
	exit(seededDiskCut)
}

// seededDiskHas reports whether faults of the disk affect a descriptor. Files of the machine, such as the log of
// assertions, may be on the same device.
func seededDiskHas(fd uintptr) bool {
	path, _ := seededPathOf(fd)
	return seededIsBelow(path, seededDiskRoot())
}

// seededDiskFails returns the error of a call that the disk fails.
func seededDiskFails(fd uintptr) (errno uintptr) {
	m := seededDisk.memory
	if m.Failing == 0 || !seededDiskIsFile(fd) {
		return 0
	}
	seededDisk.draws++
	if seededHash(seeded.run.Seed, m.Operations, seededDisk.draws)%1000 >= m.Failing || !seededDiskHas(fd) {
		return 0
	}
	m.Failed++
	return errInputOutput
}

// seededDiskDenies returns the error of a call by which a file would grow on a full disk.
func seededDiskDenies(call *[7]uintptr, fd uintptr) (errno uintptr) {
	m := seededDisk.memory
	if m.Full == 0 {
		return 0
	}
	if s, ok := seededDiskStat(fd); !ok || !s.isFile() || seededDiskWriteEnd(call, fd, s.size()) <= s.size() {
		return 0
	}
	if !seededDiskHas(fd) {
		return 0
	}
	m.Denied++
	return errNoSpace
}

// seededDiskWriteEnd returns the offset up to which a call would write to a file of some size.
func seededDiskWriteEnd(call *[7]uintptr, fd uintptr, size uint64) uint64 {
	const punchesHole = 2
	at, n := seededPositionOf(fd), call[3]
	switch call[0] {
	case diskFallocate:
		if call[2]&punchesHole != 0 {
			return 0
		}
		return uint64(call[3] + call[4])
	case diskSendfile:
		n = call[4]
	case diskSplice, diskCopyRange:
		n = call[5]
		if call[4] != 0 {
			at = *(*uintptr)(unsafe.Pointer(call[4]))
		}
	case diskWritev, diskPwritev, diskPwritev2:
		n = 0
		for i := range int(call[3]) {
			n += (*seededDiskPart)(unsafe.Pointer(call[2])).at(i).size
		}
	}
	switch {
	case n == 0:
		return 0
	case seededDiskAppends(call, fd):
		at = uintptr(size)
	case seededDiskIsPositioned(call):
		at = call[4]
	}
	return uint64(at + n)
}

// seededDiskSync takes the place of a system call that syncs.
func seededDiskSync(call *[7]uintptr) (errno uintptr) {
	m := seededDisk.memory
	if m.CutSync != 0 && m.CutSync == m.Syncs+1 {
		m.CutAt, m.CutAfter = m.Operations+1, 0
	}
	systemstack(seededDiskOperation)
	begun := m.Operations // what is written from now on need not be part of it
	if m.Slow != 0 {
		m.Slowed++
	}
	if wait := int64(m.Slow + m.SyncTime); wait != 0 {
		timeSleep(wait)
	}
	systemstack(func() {
		errno = seededDiskSyncs(call, begun)
		if begun == m.CutAt {
			seededDiskPowerCut()
		}
	})
	seededPoint()
	return errno
}

func seededDiskSyncs(call *[7]uintptr, begun uint64) (errno uintptr) {
	const whole = 1<<63 - 1
	m := seededDisk.memory
	m.Syncs++
	r := seededDiskRecord{Kind: shm.Synced, Length: whole}
	switch call[0] {
	case diskSync, diskSyncfs:
		r.Kind = shm.AllSynced
		seededDiskReadMaps(0, 0)
	case diskMsync:
		mapped := seededDiskMapped(call[1])
		if mapped == nil {
			return 0 // unmapped meanwhile
		}
		r.File, r.Mode = mapped.file, shm.SyncData
		r.Offset, r.Length = uint64(call[1]-mapped.address+mapped.offset), uint64(call[2])
		if mapped.writable {
			changed := seededDiskRecord{Kind: shm.Changed, File: r.File, Offset: r.Offset, Length: r.Length}
			changed.Open = uint64(mapped.fd)
			changed.add("", "", nil, 0)
			seededDiskAwait()
		}
	default:
		s, _ := seededDiskStat(call[1])
		r.File = s[1]
		if call[0] == diskFdatasync {
			r.Mode = shm.SyncData
		}
		seededDiskReadMaps(r.File, call[1])
	}
	failed := m.Syncs == m.FailSync
	if failed {
		m.Failed++
		if m.CutLater != 0 {
			m.CutAt = m.Operations + m.CutLater
		}
	} else if call[0] == diskFsync || call[0] == diskFdatasync {
		failed = seededDiskFails(call[1]) != 0
	}
	if failed {
		r.Mode = shm.SyncFailed
		errno = errInputOutput
	}
	r.Number = begun
	r.add("", "", nil, 0)
	return errno
}
