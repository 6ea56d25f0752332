// The guest's fcntl and flock: the flags of an open file, and locks. The kernel keeps the locks, but is never asked to
// wait for a lock. A file is on the node's own disk (IN_DISK), in the test's folder (IN_TEST), or elsewhere on the real
// machine (IN_MACHINE). A file is copied to the disk when the guest changes it.
//
// KERNEL makes a real system call, and pass makes the call that was caught from the guest. c->a has its arguments.
#include "disk.h"

#include <sys/file.h>

enum { FIRST_RETRY = SECOND / 10000, LONGEST_RETRY = SECOND / 10 };

// set_emulated stores the open flags that were not passed to the kernel. They are kept in the otherwise unused signal
// number of the open file (F_SETSIG), so that they follow the file through dup, fork and execve.
void set_emulated(int fd, int flags) {
	int emulated = flags & O_DIRECT ? EMULATES_DIRECT : 0;
	if (flags & O_DSYNC) emulated |= EMULATES_DSYNC;
	if (flags & O_SYNC & ~O_DSYNC) emulated |= EMULATES_SYNC;
	KERNEL(fcntl, fd, F_SETSIG, emulated);
	descriptor(fd)->file.is_examined = false; // file_of will read the flags again
}

static int emulated_flags(int fd) {
	int emulated = file_of(fd)->emulated;
	return (emulated & EMULATES_DIRECT ? O_DIRECT : 0) | (emulated & EMULATES_DSYNC ? O_DSYNC : 0) |
	       (emulated & EMULATES_SYNC ? O_SYNC : 0);
}

static long set_flags(int fd, int flags) {
	struct open_file before = *file_of(fd);
	long error = KERNEL(fcntl, fd, F_SETFL, flags & ~(O_DIRECT | O_ASYNC));
	if (error) return error;
	set_emulated(fd, (emulated_flags(fd) & ~O_DIRECT) | (flags & O_DIRECT));
	if (before.appends == !!(flags & O_APPEND)) return 0;
	// The guest's descriptors are below OWN_FDS. Descriptors of the same file have the same value of shown.
	for (int other = 0; other < OWN_FDS; other++) // other descriptors may be duplicates of fd
		if (descriptor(other)->file.shown == before.shown) descriptor(other)->file.is_examined = false;
	return 0;
}

// Other nodes and runs share the folder of the test, so a flock there must not reach the kernel. Instead, the holder
// takes a marker: a read lock on bytes far beyond the end of the file, which only this disk uses. It covers one byte if
// the flock is shared, and two if it is exclusive. A marker belongs to the open file, and so has the lifetime of a
// flock.
static struct flock marker(short type, off_t offset, off_t length) {
	struct stat root = {0};
	KERNEL(newfstatat, AT_FDCWD, disk->root, &root, 0);
	off_t first = (1LL << 62) + ((root.st_dev << 40) ^ root.st_ino) % (1ULL << 60) * 2;
	return (struct flock){.l_type = type, .l_start = first + offset, .l_len = length};
}

// check_markers returns -EAGAIN if another open file has a marker that conflicts with a flock.
static long check_markers(int fd, int kind) {
	struct flock lock = marker(F_WRLCK, kind == LOCK_SH, 1);
	long error = KERNEL(fcntl, fd, F_OFD_GETLK, &lock);
	if (error || lock.l_type == F_UNLCK) return error;
	return lock.l_len ? -EAGAIN : refuse_call(ENOLCK, "flock of a file that a real process has locked", -1, -1);
}

// is_copy reports whether a file on the disk may have an original in a lower layer: it was copied, or is a folder.
static bool is_copy(int fd) {
	struct stat s;
	return !KERNEL(fstat, fd, &s) && (S_ISDIR(s.st_mode) || make_entry(s.st_dev, s.st_ino, s.st_nlink > 0)->is_copy);
}

// check_twin returns -EAGAIN if a flock conflicts with a flock on the file's twin: the disk's copy of a file of the
// test, or the original of such a copy.
static long check_twin(int fd, int kind) {
	char *real = first_path.lower, *path = second_path.lower; // static buffers
	enum layer layer;
	if (!*guest_disk->folders || real_path_of(fd, real)) return 0;
	const char *name = guest_name(real, &layer), *root = layer == IN_DISK ? TEST_FOLDER : disk->root;
	if ((layer == IN_DISK && !is_copy(fd)) || strlen(root) + strlen(name) >= PATH_MAX) return 0;
	strcpy(stpcpy(path, root), name);
	long twin = KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), error = 0;
	if (twin < 0) return 0;
	if (layer == IN_DISK) error = check_markers(twin, kind);
	else if (is_copy(twin)) error = KERNEL(flock, twin, kind | LOCK_NB);
	KERNEL(close, twin);
	return error;
}

// try_flock does not wait. As on Linux, a conversion that fails has released the earlier lock.
static long try_flock(int fd, int kind) {
	enum layer layer = file_of(fd)->layer;
	bool takes = kind == LOCK_SH || kind == LOCK_EX;
	if (layer != IN_TEST) {
		long error = layer == IN_DISK && takes ? check_twin(fd, kind) : 0;
		return KERNEL(flock, fd, error ? LOCK_UN : kind | LOCK_NB) ?: error;
	}
	if (!takes && kind != LOCK_UN) return -EINVAL;
	struct flock none = marker(F_UNLCK, 0, 2), held = marker(F_RDLCK, 0, kind == LOCK_EX ? 2 : 1);
	long error = KERNEL(fcntl, fd, F_OFD_SETLK, &none);
	if (error || !takes) return error;
	return check_markers(fd, kind) ?: check_twin(fd, kind) ?: KERNEL(fcntl, fd, F_OFD_SETLK, &held);
}

// take_lock makes a locking call that does not block. If the guest wants to wait, the call is retried as virtual time
// passes, because a lock can also be released by a close or an exit.
static long take_lock(struct call *c, long command, bool waits) {
	for (int64_t pause = FIRST_RETRY;; pause = pause < LONGEST_RETRY / 2 ? 2 * pause : LONGEST_RETRY) {
		long error = c->number == SYS_flock ? try_flock(c->a[0], command) : KERNEL(fcntl, c->a[0], command, c->a[2]);
		if (!waits || error != -EAGAIN) return error;
		park(after(pause), AWAITS_NOTHING); // sleeps in virtual time
		if ((error = interruption(c, true))) return error;
	}
}

// Real processes and other runs may lock a file that is not on the disk. So a lock on such a file succeeds without
// really being taken, except for a flock in the folder of the test. Such a file is open only for reading.
static bool is_shared_with_machine(int fd) { return file_of(fd)->layer == IN_TEST || file_of(fd)->layer == IN_MACHINE; }

// lock_file implements flock.
long lock_file(struct call *c) {
	if (file_of(c->a[0])->layer == IN_MACHINE) return 0;
	return take_lock(c, c->a[1] & ~LOCK_NB, !(c->a[1] & LOCK_NB));
}

static long lock_range(struct call *c, int command, bool waits) {
	const struct flock *lock = (struct flock *)c->a[2];
	if (!lock || !is_shared_with_machine(c->a[0])) return take_lock(c, command, waits);
	return lock->l_type == F_WRLCK && file_of(c->a[0])->is_regular ? -EBADF : 0;
}

// find_lock implements F_GETLK. It reports the owner of a lock by the process ID that the guest sees.
static long find_lock(struct call *c) {
	struct flock *lock = (struct flock *)c->a[2];
	long error = pass(c);
	if (!error && is_shared_with_machine(c->a[0])) lock->l_type = F_UNLCK;
	if (error || lock->l_type == F_UNLCK) return error;
	if (lock->l_pid > 0) lock->l_pid = visible_id(lock->l_pid);
	return 0;
}

long control_file(struct call *c) {
	int fd = c->a[0];
	long flags;
	switch ((int)c->a[1]) {
	case F_GETFL:
		flags = pass(c);
		return flags < 0 ? flags : flags | emulated_flags(fd);
	case F_SETFL: return is_disk_file(file_of(fd)) ? set_flags(fd, c->a[2]) : pass(c);
	case F_SETLK: return lock_range(c, F_SETLK, false);
	case F_SETLKW: return lock_range(c, F_SETLK, true);
	case F_OFD_SETLK: return lock_range(c, F_OFD_SETLK, false);
	case F_OFD_SETLKW: return lock_range(c, F_OFD_SETLK, true);
	case F_GETLK:
	case F_OFD_GETLK: return find_lock(c);
	}
	return pass(c);
}
