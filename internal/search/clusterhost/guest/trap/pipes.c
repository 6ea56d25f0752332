// Pipes and unix sockets. They are real objects of the kernel, but this library, which handles a guest's system
// calls, never lets the kernel block on them. KERNEL and pass make a real system call. world is the memory that the
// guest shares with the host.
#include "calls.h"

#include <sys/un.h>

// note_kernel_change wakes whoever may wait for a pipe or a unix socket that has changed.
void note_kernel_change(void) {
	wake_descriptors(true);
	if (!world->network.uses_sigio) return;
	EACH_TASK(t) mark_signaled(t, false);
}

// rest_of returns the first buffer of a message that is not completely transferred, without its transferred bytes.
static struct iovec rest_of(const struct transfer *t) {
	const struct iovec *part = t->message->msg_iov;
	size_t skipped = t->done;
	for (; skipped >= part->iov_len; part++) skipped -= part->iov_len;
	return (struct iovec){(char *)part->iov_base + skipped, part->iov_len - skipped};
}

// note_transfer wakes the tasks that a successful read or write may have unblocked. It returns result.
// awaits_room says that some task may be waiting to write.
static long note_transfer(const struct transfer *t, long result) {
	if (result >= 0 && (t->direction == WRITING || world->network.awaits_room)) note_kernel_change();
	return result;
}

long transfer_pipe(struct transfer *t) {
	struct iovec rest = t->done ? rest_of(t) : (struct iovec){0};
	const struct iovec *parts = t->done ? &rest : t->message->msg_iov;
	size_t count = t->done ? 1 : t->message->msg_iovlen;
	long mode = KERNEL(fcntl, t->fd, F_GETFL);
	bool blocks = !(mode & O_NONBLOCK);
	if (blocks) KERNEL(fcntl, t->fd, F_SETFL, mode | O_NONBLOCK); // no other task runs meanwhile
	long result = t->direction == READING ? KERNEL(readv, t->fd, parts, count) : KERNEL(writev, t->fd, parts, count);
	if (blocks) KERNEL(fcntl, t->fd, F_SETFL, mode);
	return result ? note_transfer(t, result) : 0;
}

// In an abstract socket name, the guest's instance number is inserted after the first byte, so that no other process
// has the name. MARK_AT and MARK_SIZE locate that number. A socket path is passed relative to the root of the disk, so
// it is as long as the guest's path, and the same in each run.
enum { PATH_AT = offsetof(struct sockaddr_un, sun_path), MARK_AT = PATH_AT + 1, MARK_SIZE = sizeof(uint64_t) };

struct unix_address {
	struct sockaddr_un name;
	char end; // terminates a path that fills sun_path
	socklen_t size;
};

static bool is_abstract(const struct unix_address *a) { return a->size > PATH_AT && !a->name.sun_path[0]; }
static bool has_path(const struct unix_address *a) { return a->size > PATH_AT && a->name.sun_path[0]; }

static long import_path(struct unix_address *a, bool binds) {
	static char real[PATH_MAX];
	long error = socket_path(a->name.sun_path, binds, real);
	if (error) return error;
	const char *relative = real + strlen(disk_root());
	relative += strspn(relative, "/");
	if (strlen(relative) + 2 > sizeof a->name.sun_path) return -ENAMETOOLONG;
	a->size = stpcpy(a->name.sun_path, relative) + 1 - (char *)&a->name;
	return 0;
}

// import_address converts a socket address from the guest's form to the form that the kernel gets.
static long import_address(const void *address, socklen_t size, struct unix_address *into, bool binds) {
	if (size < PATH_AT || size > sizeof into->name) return -EINVAL;
	if (!address) return -EFAULT;
	memset(into, 0, sizeof *into);
	char *bytes = memcpy(&into->name, address, size);
	into->size = size;
	if (into->name.sun_family != AF_UNIX) return -EINVAL;
	if (has_path(into)) return import_path(into, binds);
	if (!is_abstract(into)) return 0;
	if (size + MARK_SIZE > sizeof into->name) return refuse_call(EINVAL, "an abstract socket name of length", size, -1);
	memmove(bytes + MARK_AT + MARK_SIZE, bytes + MARK_AT, size - MARK_AT);
	memcpy(bytes + MARK_AT, &world->network.instance, MARK_SIZE);
	into->size += MARK_SIZE;
	return 0;
}

// export_address converts a socket address from the kernel back to the guest's form.
static long export_address(struct unix_address *a, void *into, socklen_t *size) {
	char *bytes = (char *)&a->name;
	if (is_abstract(a) && a->size >= MARK_AT + MARK_SIZE) {
		a->size -= MARK_SIZE;
		memmove(bytes + MARK_AT, bytes + MARK_AT + MARK_SIZE, a->size - MARK_AT);
	} else if (has_path(a) && a->size < sizeof a->name) {
		memmove(bytes + PATH_AT + 1, bytes + PATH_AT, a->size++ - PATH_AT);
		bytes[PATH_AT] = '/';
	}
	return copy_result(into, size, bytes, a->size);
}

// call_with_address makes a call whose socket address was converted from the guest's form. The working folder is the
// root of the disk during the call, and no other task runs meanwhile.
static long call_with_address(const struct unix_address *a, struct call c) {
	if (!has_path(a)) return pass(&c);
	long before = KERNEL(openat, AT_FDCWD, ".", O_PATH | O_CLOEXEC);
	if (before < 0) return before;
	long result = KERNEL(chdir, disk_root()) ?: pass(&c);
	KERNEL(fchdir, before);
	KERNEL(close, before);
	return result;
}

long bind_unix(int fd, const void *address, socklen_t size) {
	if (size == PATH_AT) return refuse_call(EINVAL, "bind of a unix socket without a name", -1, -1);
	struct unix_address a;
	long error = import_address(address, size, &a, true);
	if (!error) error = call_with_address(&a, (struct call){.number = SYS_bind, .a = {fd, (long)&a.name, a.size}});
	if (error || !has_path(&a)) return error;
	char path[sizeof a.name] = "/";
	note_socket(strcat(path, a.name.sun_path));
	return 0;
}

long connect_unix(int fd, const void *address, socklen_t size) {
	struct unix_address a;
	long error = import_address(address, size, &a, false);
	if (!error) error = call_with_address(&a, (struct call){.number = SYS_connect, .a = {fd, (long)&a.name, a.size}});
	if (!error) note_kernel_change();
	return error;
}

static long send_unix(const struct transfer *t) {
	struct msghdr message = *t->message;
	struct unix_address to = {0};
	if (message.msg_name && message.msg_namelen) {
		long error = import_address(message.msg_name, message.msg_namelen, &to, false);
		if (error) return error;
		message.msg_name = &to.name;
		message.msg_namelen = to.size;
	}
	struct call c = {.number = SYS_sendmsg, .a = {t->fd, (long)&message, t->flags | MSG_DONTWAIT}};
	return call_with_address(&to, c);
}

static long receive_unix(const struct transfer *t) {
	struct msghdr message = *t->message;
	struct unix_address from;
	message.msg_name = &from.name;
	message.msg_namelen = sizeof from.name;
	long result = KERNEL(recvmsg, t->fd, &message, (t->flags & ~MSG_WAITALL) | MSG_DONTWAIT);
	if (result < 0) return result;
	from.size = message.msg_namelen;
	if (t->message->msg_name) export_address(&from, t->message->msg_name, &t->message->msg_namelen);
	t->message->msg_controllen = message.msg_controllen;
	t->message->msg_flags = message.msg_flags;
	return result;
}

long transfer_unix(struct transfer *t) {
	if (!t->done) return note_transfer(t, t->direction == READING ? receive_unix(t) : send_unix(t));
	struct iovec rest = rest_of(t);
	int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
	if (t->direction == READING) return note_transfer(t, KERNEL(recvfrom, t->fd, rest.iov_base, rest.iov_len, flags));
	return note_transfer(t, KERNEL(sendto, t->fd, rest.iov_base, rest.iov_len, flags));
}

// set_buffers gives a new socket buffer sizes that do not depend on the machine. The kernel doubles what it gets.
static long set_buffers(long fd) {
	int size = DEFAULT_BUFFER / 2;
	if (fd < 0) return fd;
	KERNEL(setsockopt, fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
	KERNEL(setsockopt, fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
	return fd;
}

long open_unix(int type, int protocol) { return set_buffers(set_kind(KERNEL(socket, AF_UNIX, type, protocol), UNIX)); }

long open_unix_pair(int type, int protocol, int ends[2]) {
	long error = set_kinds(KERNEL(socketpair, AF_UNIX, type, protocol, ends), ends, UNIX);
	if (error) return error;
	set_buffers(ends[0]);
	set_buffers(ends[1]);
	return 0;
}

// unix_patience returns a socket's timeout for a direction (its patience), in nanoseconds. The kernel keeps the
// timeouts of a socket for all its descriptors, but rounds them to its ticks. So they are scaled up: each microsecond
// is stored as a second. That does no harm, because the kernel never waits.
int64_t unix_patience(int fd, enum direction direction) {
	struct timeval stored = {0};
	int name = direction == READING ? SO_RCVTIMEO : SO_SNDTIMEO;
	KERNEL(getsockopt, fd, SOL_SOCKET, name, &stored, &(socklen_t){sizeof stored});
	return stored.tv_sec * 1000;
}

static long set_unix_patience(int fd, int name, const void *value, socklen_t size) {
	int64_t patience;
	long error = read_patience(value, size, &patience);
	if (error) return error;
	struct timeval stored = {.tv_sec = patience / 1000};
	return KERNEL(setsockopt, fd, SOL_SOCKET, name, &stored, sizeof stored);
}

long set_unix_option(struct call *c) {
	int fd = c->a[0], level = c->a[1], name = c->a[2];
	const int *value = (int *)c->a[3];
	socklen_t size = c->a[4];
	if (level != SOL_SOCKET) return -EOPNOTSUPP;
	switch (name) {
	case SO_RCVTIMEO:
	case SO_SNDTIMEO:
		return set_unix_patience(fd, name, value, size);
	case SO_SNDBUF:
	case SO_RCVBUF:
		if (!value || size < sizeof *value || (unsigned)*value <= DEFAULT_BUFFER) return pass(c);
		return KERNEL(setsockopt, fd, level, name, &(int){DEFAULT_BUFFER}, sizeof(int));
	case SO_REUSEPORT: // only some kernels reject it
		return 0;
	case SO_REUSEADDR:
	case SO_KEEPALIVE:
	case SO_LINGER:
	case SO_BROADCAST:
	case SO_OOBINLINE:
	case SO_PRIORITY:
	case SO_RCVLOWAT:
		return pass(c);
	}
	return refuse_call(ENOPROTOOPT, "setsockopt of a unix socket", level, name);
}

long get_unix_option(struct call *c) {
	int fd = c->a[0], level = c->a[1], name = c->a[2];
	socklen_t *size = (socklen_t *)c->a[4];
	if (level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO))
		return write_patience(unix_patience(fd, name == SO_RCVTIMEO ? READING : WRITING), (void *)c->a[3], size);
	long error = pass(c);
	if (!error && level == SOL_SOCKET && name == SO_PEERCRED && *size == sizeof(struct ucred)) {
		struct ucred *peer = (struct ucred *)c->a[3];
		if (peer->pid) *peer = (struct ucred){visible_id(peer->pid), GUEST_USER, GUEST_USER};
	}
	return error;
}

long accept_unix(struct call *c, int flags) {
	struct wait w = {.fd = c->a[0], .direction = READING};
	while (!KERNEL(ppoll, (&(struct pollfd){.fd = w.fd, .events = POLLIN}), 1, &(struct timespec){0})) {
		int listens = 0;
		KERNEL(getsockopt, w.fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &(socklen_t){sizeof listens});
		long error = listens ? await_descriptor(c, &w) : -EINVAL;
		if (error) return error;
	}
	struct unix_address peer = {.size = sizeof peer.name};
	long fd = set_buffers(set_kind(KERNEL(accept4, w.fd, &peer.name, &peer.size, flags), UNIX));
	if (fd >= 0 && c->a[1]) export_address(&peer, (void *)c->a[1], (socklen_t *)c->a[2]);
	return fd;
}

// listen_on_unix asks for a long queue, because connect would wait in real time if the queue were full.
long listen_on_unix(int fd) { return KERNEL(listen, fd, MAX_SOCKETS); }

long shut_down_unix(struct call *c) {
	note_kernel_change();
	return pass(c);
}

// get_unix_address implements getsockname and getpeername.
long get_unix_address(struct call *c) {
	struct unix_address address = {.size = sizeof address.name};
	return kernel(c->number, c->a[0], (long)&address.name, (long)&address.size, 0, 0, 0)
	    ?: export_address(&address, (void *)c->a[1], (socklen_t *)c->a[2]);
}
