// Added to package runtime by windtunnel: the system calls of C code on the disk.
//
// They arrive in a signal handler; see dispatch_amd64.go. The goroutine cannot wait there, and its C code may hold
// locks that the scheduler does not know. So these calls are not scheduling points, and take no virtual time.

package runtime

import (
	shm "internal/goos"
	"unsafe"
)

// seededM is the simulated disk's state for one thread.
type seededM struct {
	dispatches bool    // The kernel checks the field catches before each system call of the thread.
	catches    bool    // The thread runs C code, whose system calls become signals.
	scratch    uintptr // the seededDiskScratch of the call of C code that is in progress, or 0
}

// seededC is the simulated disk's state for the program's C code. seededDisk.lock guards it.
var seededC struct {
	draws uint64 // the number of random bytes that the C code has read
	// hasTasks says that the C code has started a thread or a process. The disk cannot see their fsync calls, so from
	// then on it does not record the changes of C code, and a power cut keeps all these changes.
	hasTasks bool
}

// seededDiskCallOfC makes a system call for C code if it concerns the disk, or reads random bytes. Otherwise done is
// false.
func seededDiskCallOfC(call [7]uintptr) (result, errno uintptr, done bool) {
	var scratch seededDiskScratch
	mp := getg().m
	mp.seeded.scratch = uintptr(unsafe.Pointer(&scratch))
	lock(&seededDisk.lock)
	seededDiskNormalize(&call)
	switch {
	case call[0] == sys_getrandom:
		result, done = seededRandomForC(call[1], call[2]), true
	case call[0] == sys_read && seededIsRandomDevice(call[1]):
		result, done = seededRandomForC(call[2], call[3]), true
	case seededDiskConcerns(&call):
		result, errno = seededDiskPerform(&call)
		done = true
	}
	unlock(&seededDisk.lock)
	mp.seeded.scratch = 0
	KeepAlive(&scratch)
	return result, errno, done
}

// seededDiskConcerns reports whether the disk must see a system call. It leaves out reads and writes of pipes and
// sockets, which a signal must be able to interrupt.
func seededDiskConcerns(call *[7]uintptr) bool {
	switch call[0] {
	case sys_getcwd, sys_getdents64, sys_fstat, sys_fstatfs, sys_mmap, sys_munmap, sys_mremap, sys_mprotect:
		return true
	}
	if seededDiskReads(call[0]) {
		return seededDisk.memory.Failing != 0 && seededDiskIsFile(call[1])
	}
	if fd := seededDiskTarget(call); fd != 0 {
		return seededDiskIsFile(fd)
	}
	return seededDiskPaths(call[0]) != 0 || seededDiskIsSync(call[0]) || seededDiskChanges(call) ||
		seededDiskRefuses(call) != 0
}

// seededDiskPerform checks, makes and records a system call. The caller holds seededDisk.lock.
func seededDiskPerform(call *[7]uintptr) (result, errno uintptr) {
	errno, done, syncs := seededDiskBegin(call)
	if syncs {
		return 0, seededDiskEndSync(call, seededDiskBeginSync())
	}
	if done {
		return 0, errno
	}
	unlock(&seededDisk.lock) // Opening a named pipe may wait for a goroutine.
	result, _, errno = seededKernelCall(call)
	lock(&seededDisk.lock)
	seededDiskNoteFailure(call, errno)
	if errno == 0 && seededC.hasTasks {
		result = seededDiskShow(call, result) // It makes the result the same in all runs, and records nothing.
	} else if errno == 0 {
		result = seededDiskEnd(call, result)
	}
	seededDiskCutIfDue()
	return result, errno
}

// seededDiskNoteTask is called before C code starts a thread or a process.
func seededDiskNoteTask() {
	lock(&seededDisk.lock)
	if !seededC.hasTasks {
		seededC.hasTasks = true
		seededNote(shm.NotSimulated + "the files of a thread or process that C code starts")
		r := seededDiskRecord{Kind: shm.AllSynced} // The task may sync what was written so far.
		r.add("", "", nil, 0)
	}
	unlock(&seededDisk.lock)
}

// seededRandomForC fills a buffer from the seed. C code writes random bytes to files, as SQLite does with its salts.
func seededRandomForC(buffer, size uintptr) uintptr {
	for i := range size {
		seededC.draws++
		*(*byte)(unsafe.Pointer(buffer + i)) = byte(seededHash(seeded.run.Seed, seededC.draws, sys_getrandom) >> 32)
	}
	return size
}

func seededIsRandomDevice(fd uintptr) bool {
	const random, urandom = 1<<8 | 8, 1<<8 | 9 // the device numbers of /dev/random and /dev/urandom
	s, ok := seededFstat(fd)
	return ok && s.mode()&linux_S_IFMT == linux_S_IFCHR && (s.device() == random || s.device() == urandom)
}
