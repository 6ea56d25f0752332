// The system calls for descriptors and sockets: their arguments, and which file handles them.
#include "trap.h"

static bool may_block(int fd) { return descriptor(fd)->kind >= PIPE; }

// check_socket returns the error for a descriptor that is no socket.
static long check_socket(int fd) {
	enum fd_kind kind = descriptor(fd)->kind;
	return kind >= UNIX ? 0 : kind == UNKNOWN ? -EBADF : -ENOTSOCK;
}

static long transfer_vector(struct call *c, enum direction direction, struct iovec *parts, int count) {
	if (!may_block(c->a[0])) return NOT_MINE;
	if (count < 0 || count > IOV_MAX) return -EINVAL;
	bool is_empty = count == 0 || (count == 1 && parts && !parts->iov_len);
	if (direction == READING && is_empty && !check_socket(c->a[0])) return 0;
	return transfer(c, c->a[0], direction, &(struct msghdr){.msg_iov = parts, .msg_iovlen = count}, 0);
}

// transfer_addressed is for sendto and recvfrom.
static long transfer_addressed(struct call *c, enum direction direction) {
	struct iovec part = {(void *)c->a[1], c->a[2]};
	struct msghdr message = {.msg_name = (void *)c->a[4], .msg_iov = &part, .msg_iovlen = 1};
	socklen_t *size = direction == READING && message.msg_name ? (socklen_t *)c->a[5] : NULL;
	if (direction == WRITING) message.msg_namelen = c->a[5];
	if (size) message.msg_namelen = *size;
	long result = transfer(c, c->a[0], direction, &message, c->a[3]);
	if (size && result >= 0) *size = message.msg_namelen;
	return result;
}

static long transfer_message(struct call *c, enum direction direction) {
	return c->a[1] ? transfer(c, c->a[0], direction, (struct msghdr *)c->a[1], c->a[2]) : -EFAULT;
}

static long transfer_call(struct call *c) {
	int fd = c->a[0];
	switch (c->number) {
	case SYS_read:
		return transfer_vector(c, READING, &(struct iovec){(void *)c->a[1], c->a[2]}, 1);
	case SYS_write:
		return transfer_vector(c, WRITING, &(struct iovec){(void *)c->a[1], c->a[2]}, 1);
	case SYS_readv:
		return transfer_vector(c, READING, (struct iovec *)c->a[1], c->a[2]);
	case SYS_writev:
		return transfer_vector(c, WRITING, (struct iovec *)c->a[1], c->a[2]);
	case SYS_preadv2:
	case SYS_pwritev2: // programs then use readv and writev
		return may_block(fd) ? -EOPNOTSUPP : NOT_MINE;
	case SYS_recvfrom:
		return check_socket(fd) ?: transfer_addressed(c, READING);
	case SYS_sendto:
		return check_socket(fd) ?: transfer_addressed(c, WRITING);
	case SYS_recvmsg:
		return check_socket(fd) ?: transfer_message(c, READING);
	case SYS_sendmsg:
		return check_socket(fd) ?: transfer_message(c, WRITING);
	case SYS_recvmmsg:
		return check_socket(fd) ?: transfer_messages(c, READING);
	case SYS_sendmmsg:
		return check_socket(fd) ?: transfer_messages(c, WRITING);
	case SYS_sendfile:
		return may_block(fd) ? send_file(c) : NOT_MINE;
	case SYS_splice:
	case SYS_tee:
	case SYS_vmsplice: // as for a file that does not support them, so programs read and write instead
		return -EINVAL;
	}
	return NOT_MINE;
}

static int64_t after_milliseconds(int duration) { return duration < 0 ? NEVER : after(duration * (SECOND / 1000)); }

typedef long waiter(struct call *c, int64_t deadline, const uint64_t *mask);

// wait_for runs a wait whose timeout is a timespec, or NULL for none, and leaves there what remains of it.
static long wait_for(waiter *wait, struct call *c, struct timespec *timeout, const uint64_t *mask) {
	if (timeout && (timeout->tv_sec < 0 || timeout->tv_nsec < 0 || timeout->tv_nsec >= SECOND)) return -EINVAL;
	int64_t deadline = after(nanoseconds(timeout));
	long result = wait(c, deadline, mask);
	int64_t left = deadline > world->now ? deadline - world->now : 0;
	if (deadline != NEVER) *timeout = timespec_of(left);
	return result;
}

// copy_timeout returns NULL for no timeout.
static struct timespec *copy_timeout(const struct timespec *timeout, struct timespec *into) {
	return timeout ? memcpy(into, timeout, sizeof *into) : NULL;
}

#ifdef SYS_select
static long select_with_timeval(struct call *c, struct timeval *timeout) {
	if (!timeout) return select_descriptors(c, NEVER, NULL);
	struct timespec left = {timeout->tv_sec + timeout->tv_usec / 1000000, timeout->tv_usec % 1000000 * 1000};
	long result = wait_for(select_descriptors, c, &left, NULL);
	*timeout = (struct timeval){left.tv_sec, left.tv_nsec / 1000};
	return result;
}
#endif

static long wait_call(struct call *c) {
	struct timespec timeout;
	switch (c->number) {
#ifdef SYS_select
	case SYS_select:
		return select_with_timeval(c, (struct timeval *)c->a[4]);
	case SYS_poll:
		return poll_descriptors(c, after_milliseconds(c->a[2]), NULL);
	case SYS_epoll_create:
		return (int)c->a[0] > 0 ? create_epoll(0) : -EINVAL;
	case SYS_epoll_wait:
		return await_epoll(c, after_milliseconds(c->a[3]), NULL);
#endif
	case SYS_pselect6:
		return wait_for(select_descriptors, c, (struct timespec *)c->a[4], c->a[5] ? *(uint64_t **)c->a[5] : NULL);
	case SYS_ppoll:
		return wait_for(poll_descriptors, c, (struct timespec *)c->a[2], (uint64_t *)c->a[3]);
	case SYS_epoll_create1:
		return create_epoll(c->a[0]);
	case SYS_epoll_ctl:
		return control_epoll(c);
	case SYS_epoll_pwait:
		return await_epoll(c, after_milliseconds(c->a[3]), (uint64_t *)c->a[4]);
	case SYS_epoll_pwait2:
		return wait_for(await_epoll, c, copy_timeout((struct timespec *)c->a[3], &timeout), (uint64_t *)c->a[4]);
	}
	return NOT_MINE;
}

static long descriptor_call(struct call *c) {
	switch (c->number) {
	case SYS_close:
		return close_descriptor(c->a[0]);
	case SYS_close_range:
		return close_descriptors(c->a[0], c->a[1], c->a[2]);
	case SYS_dup:
		return duplicate_descriptor(c);
	case SYS_fcntl:
		return control_descriptor(c);
	case SYS_ioctl:
		return control_device(c);
#ifdef SYS_dup2
	case SYS_dup2:
#endif
	case SYS_dup3:
		return replace_descriptor(c);
#ifdef SYS_pipe
	case SYS_pipe:
#endif
	case SYS_pipe2:
		return set_kinds(pass(c), (int *)c->a[0], PIPE);
#ifdef SYS_eventfd
	case SYS_eventfd:
#endif
	case SYS_eventfd2:
		return set_kind(pass(c), PIPE);
	case SYS_socket:
		return open_socket(c->a[0], c->a[1], c->a[2]);
	case SYS_socketpair:
		return (int)c->a[0] == AF_UNIX ? open_unix_pair(c->a[1], c->a[2], (int *)c->a[3]) : -EOPNOTSUPP;
	case SYS_bind:
	case SYS_listen:
	case SYS_connect:
	case SYS_accept:
	case SYS_accept4:
	case SYS_shutdown:
	case SYS_getsockname:
	case SYS_getpeername:
	case SYS_setsockopt:
	case SYS_getsockopt:
		if (socket_of(c->a[0])) return simulated_call(c, socket_of(c->a[0]));
		return check_socket(c->a[0]) ?: unix_call(c);
	}
	return NOT_MINE;
}

long socket_call(struct call *c) {
	long result = transfer_call(c);
	if (result == NOT_MINE) result = wait_call(c);
	if (result == NOT_MINE) result = descriptor_call(c);
	return result;
}
