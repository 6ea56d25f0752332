// The system calls of a guest that transfer data or wait for descriptors. This file converts their arguments to one
// form for each purpose: a msghdr for a transfer, and a deadline for a wait. c->a has the arguments of a call c.
// world->now is the virtual time in nanoseconds, and after(d) is the deadline that lies d nanoseconds later.
#include "calls.h"

// may_block reports whether fd is a pipe or a socket, which are the last kinds of enum fd_kind.
bool may_block(int fd) { return descriptor(fd)->kind >= PIPE; }

// check_socket returns the error for a descriptor that is not a socket.
long check_socket(int fd) {
	enum fd_kind kind = descriptor(fd)->kind;
	return kind >= UNIX ? 0 : kind == UNKNOWN ? -EBADF : -ENOTSOCK;
}

static long transfer_vector(struct call *c, enum direction direction, struct iovec *parts, int count) {
	if (count < 0 || count > IOV_MAX) return -EINVAL;
	bool is_empty = count == 0 || (count == 1 && parts && !parts->iov_len);
	if (direction == READING && is_empty && !check_socket(c->a[0])) return 0;
	return transfer(c, c->a[0], direction, &(struct msghdr){.msg_iov = parts, .msg_iovlen = count}, 0);
}

long read_parts(struct call *c, struct iovec *parts, int count) {
	return may_block(c->a[0]) ? transfer_vector(c, READING, parts, count) : read_file(c, parts, count);
}

long write_parts(struct call *c, struct iovec *parts, int count) {
	if (may_block(c->a[0])) return transfer_vector(c, WRITING, parts, count);
	return write_file(c, parts, count, AT_POSITION, 0);
}

// transfer_addressed implements sendto and recvfrom.
long transfer_addressed(struct call *c, enum direction direction) {
	struct iovec part = {(void *)c->a[1], c->a[2]};
	struct msghdr message = {.msg_name = (void *)c->a[4], .msg_iov = &part, .msg_iovlen = 1};
	socklen_t *size = direction == READING && message.msg_name ? (socklen_t *)c->a[5] : NULL;
	if (direction == WRITING) message.msg_namelen = c->a[5];
	if (size) message.msg_namelen = *size;
	long result = transfer(c, c->a[0], direction, &message, c->a[3]);
	if (size && result >= 0) *size = message.msg_namelen;
	return result;
}

long transfer_message(struct call *c, enum direction direction) {
	return c->a[1] ? transfer(c, c->a[0], direction, (struct msghdr *)c->a[1], c->a[2]) : -EFAULT;
}

int64_t after_milliseconds(int duration) { return duration < 0 ? NEVER : after(duration * (SECOND / 1000)); }

// wait_for runs a wait whose timeout is a timespec, or NULL for none, and stores the remaining time in the timespec.
long wait_for(waiter *wait, struct call *c, struct timespec *timeout, const uint64_t *mask) {
	if (timeout && (timeout->tv_sec < 0 || timeout->tv_nsec < 0 || timeout->tv_nsec >= SECOND)) return -EINVAL;
	int64_t deadline = after(nanoseconds(timeout));
	long result = wait(c, deadline, mask);
	int64_t left = deadline > world->now ? deadline - world->now : 0;
	if (deadline != NEVER) *timeout = timespec_of(left);
	return result;
}

// copy_timeout copies a timeout that wait_for must not overwrite. It returns the copy, or NULL for no timeout.
struct timespec *copy_timeout(const struct timespec *timeout, struct timespec *into) {
	return timeout ? memcpy(into, timeout, sizeof *into) : NULL;
}

long select_with_timeval(struct call *c, struct timeval *timeout) {
	if (!timeout) return select_descriptors(c, NEVER, NULL);
	struct timespec left = {timeout->tv_sec + timeout->tv_usec / 1000000, timeout->tv_usec % 1000000 * 1000};
	long result = wait_for(select_descriptors, c, &left, NULL);
	*timeout = (struct timeval){left.tv_sec, left.tv_nsec / 1000};
	return result;
}
