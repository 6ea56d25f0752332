// What this library, which is loaded into each process of a guest, knows of the process's file descriptors. fork copies
// the table. After execve, and for a descriptor that has come over a unix socket, the first use fills in the entry.
//
// world is the memory that the guest shares with the host. KERNEL makes a real system call, and pass makes the guest's
// caught call for real. The note_ functions wake the tasks that may wait for the change.
#include "trap.h"

#include <linux/close_range.h>
#include <sys/select.h>
#include <sys/stat.h>

static struct descriptor descriptors[MAX_FDS];
static int used_descriptors; // all entries from this index on are unknown

static void identify_socket(int fd, uint64_t inode) {
	set_kind(fd, UNIX);
	for (uint32_t slot = 0; slot < world->network.used_sockets; slot++) {
		const struct socket *s = &world->network.sockets[slot];
		if (s->serial && s->inode == inode) descriptors[fd] = (struct descriptor){.kind = SIMULATED, .slot = slot};
	}
}

static void identify(int fd) {
	struct stat status;
	if (KERNEL(fstat, fd, &status)) return;
	bool is_anonymous = (status.st_mode & S_IFMT) == 0; // as an eventfd is
	if (S_ISSOCK(status.st_mode)) identify_socket(fd, status.st_ino);
	else if (S_ISCHR(status.st_mode) && is_random_device(fd)) set_kind(fd, RANDOM);
	else set_kind(fd, S_ISFIFO(status.st_mode) || is_anonymous ? PIPE : PLAIN);
}

// descriptor returns the entry of a descriptor. Its kind is UNKNOWN if the descriptor is not open, or if it is one that
// the library uses itself (is_own).
struct descriptor *descriptor(long number) {
	static struct descriptor none;
	int fd = number;
	if (fd < 0 || fd >= MAX_FDS || is_own(fd)) {
		none = (struct descriptor){0};
		return &none;
	}
	if (descriptors[fd].kind == UNKNOWN) identify(fd);
	return &descriptors[fd];
}

// set_kind takes the result of a call that opens a descriptor, and returns the result for the program.
long set_kind(long fd, enum fd_kind kind) {
	if (fd < 0) return fd;
	if (fd >= MAX_FDS) {
		KERNEL(close, fd);
		return -EMFILE;
	}
	descriptors[fd] = (struct descriptor){.kind = kind};
	if (fd >= used_descriptors) used_descriptors = fd + 1;
	return fd;
}

// set_kinds is like set_kind, for a call that opens two descriptors.
long set_kinds(long result, const int ends[2], enum fd_kind kind) {
	if (result < 0) return result;
	if (ends[0] >= MAX_FDS || ends[1] >= MAX_FDS) {
		KERNEL(close, ends[0]);
		KERNEL(close, ends[1]);
		return -EMFILE;
	}
	set_kind(ends[0], kind);
	set_kind(ends[1], kind);
	return 0;
}

bool is_nonblocking(int fd) { return KERNEL(fcntl, fd, F_GETFL) & O_NONBLOCK; }

static bool has_epoll(uint32_t epoll) {
	for (int fd = 0; fd < used_descriptors; fd++)
		if (descriptors[fd].kind == EPOLL && descriptors[fd].epoll == epoll) return true;
	return false;
}

// forget clears the entry of a descriptor that the kernel has closed. It reports whether another socket of this guest
// may have to notice that before the call returns.
static bool forget(int fd) {
	struct descriptor closed = {0};
	if (fd < used_descriptors) {
		closed = descriptors[fd];
		descriptors[fd].kind = UNKNOWN;
	}
	const struct socket *s = &world->network.sockets[closed.slot];
	switch (closed.kind) {
	case SIMULATED:
		world->network.has_closed = true;
		return s->is_local || s->queued;
	case ON_DISK:
		note_file_event();
		return false;
	case EPOLL:
		if (!has_epoll(closed.epoll)) forget_epoll(&closed);
		return false;
	case PIPE:
	case UNIX:
		note_kernel_change();
	}
	return false;
}

// flush_closes tells the simulation at once that sockets were closed.
void flush_closes(void) { submit(NULL, (struct request){.kind = REQUEST_FLUSH}); }

long close_descriptor(int fd) {
	close_timers(fd, fd);
	if (is_own(fd)) return -EBADF;
	if (descriptor(fd)->kind == UNKNOWN) return KERNEL(close, fd);
	long result = KERNEL(close, fd);
	if (forget(fd)) flush_closes();
	return result;
}

// close_descriptors implements close_range, but spares the descriptors of the library.
long close_descriptors(unsigned first, unsigned last, int flags) {
	const unsigned below = OWN_FDS - 1, above = OWN_FDS + OWN_COUNT;
	if (first > last || flags & ~(CLOSE_RANGE_CLOEXEC | CLOSE_RANGE_UNSHARE)) return -EINVAL;
	if (!flags) close_timers(first, last);
	long error = 0;
	if (first <= below) error = KERNEL(close_range, first, last < below ? last : below, flags);
	if (!error && last >= above) error = KERNEL(close_range, first > above ? first : above, last, flags);
	if (error || flags & CLOSE_RANGE_CLOEXEC) return error;
	for (unsigned fd = first; fd <= last && fd < (unsigned)used_descriptors; fd++) forget(fd);
	note_kernel_change(); // Descriptors that were never used may be of any kind.
	flush_closes();
	return 0;
}

static long copy_entry(int from, long to) {
	struct descriptor original = *descriptor(from);
	to = set_kind(to, PLAIN);
	if (to >= 0) descriptors[to] = original;
	return to;
}

// duplicate_descriptor is for dup and F_DUPFD.
long duplicate_descriptor(struct call *c) { return copy_entry(c->a[0], pass(c)); }

// replace_descriptor is for dup2 and dup3.
long replace_descriptor(struct call *c) {
	int from = c->a[0], to = c->a[1];
	if (is_own(to)) return refuse_call(EBADF, "dup2 to a descriptor of the simulation", to, -1);
	if (from != to) close_timers(to, to);
	descriptor(to); // identifies it while it is still open
	long result = pass(c);
	if (result < 0 || from == to) return result;
	bool flushes = forget(to);
	result = copy_entry(from, to);
	if (flushes) flush_closes();
	return result;
}

// descriptor_bound limits a count of descriptors to the number that the process may have in use.
int descriptor_bound(int count) {
	int bound = used_descriptors > FD_SETSIZE ? used_descriptors : FD_SETSIZE;
	return count < bound ? count : bound;
}
