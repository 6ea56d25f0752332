// The flags of an open file, and locks. The kernel keeps the locks, and is never asked to wait for one.
#include "disk.h"

#include <sys/file.h>

enum { FIRST_RETRY = SECOND / 10000, LONGEST_RETRY = SECOND / 10 };

// set_emulated keeps the flags that the kernel was not given. They are stored as the signal of the open file, which has
// no use for one, so that they follow it through dup, fork and execve.
void set_emulated(int fd, int flags) {
	int emulated = flags & O_DIRECT ? EMULATES_DIRECT : 0;
	if (flags & O_DSYNC) emulated |= EMULATES_DSYNC;
	if (flags & O_SYNC & ~O_DSYNC) emulated |= EMULATES_SYNC;
	KERNEL(fcntl, fd, F_SETSIG, emulated);
	descriptor(fd)->file.is_examined = false;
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
	for (int other = 0; other < OWN_FDS; other++) // some may be duplicates
		if (descriptor(other)->file.shown == before.shown) descriptor(other)->file.is_examined = false;
	return 0;
}

// take_lock makes a call that does not wait. If the guest wants to wait, it is repeated in virtual time: a lock is also
// released by a close or an exit.
static long take_lock(struct call *c, long command, bool waits) {
	for (int64_t pause = FIRST_RETRY;; pause = pause < LONGEST_RETRY / 2 ? 2 * pause : LONGEST_RETRY) {
		long error = kernel(c->number, c->a[0], command, c->a[2], 0, 0, 0);
		if (!waits || error != -EAGAIN) return error;
		park(after(pause), NOTHING);
		if ((error = interruption(c, true))) return error;
	}
}

// Real processes and other runs may lock a file that is not on the disk. So the guest gets each such lock, untaken.
static bool is_shared_with_machine(int fd) { return file_of(fd)->layer == IN_TEST || file_of(fd)->layer == IN_MACHINE; }

// lock_file is flock.
long lock_file(struct call *c) {
	if (is_shared_with_machine(c->a[0])) return 0;
	return take_lock(c, c->a[1] | LOCK_NB, !(c->a[1] & LOCK_NB));
}

static long lock_range(struct call *c, int command, bool waits) {
	return is_shared_with_machine(c->a[0]) ? 0 : take_lock(c, command, waits);
}

// find_lock names the owner of a lock by the ID that the guest has for it.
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
