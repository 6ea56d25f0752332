// Reading and writing of descriptors that may block. A blocking call of the guest becomes a loop of non-blocking
// attempts, between which other threads run. In a struct call (see trap.h), a holds the system call's arguments.
// KERNEL makes a real system call, and world->now is the virtual time.
#include "trap.h"

#include <sys/mman.h>

// copy_message copies between some bytes and the part of the message that is not transferred yet, in the transfer's
// direction.
void copy_message(const struct transfer *t, void *bytes, size_t size) {
	size_t skipped = t->done;
	for (const struct iovec *part = t->message->msg_iov; size; part++) {
		if (skipped >= part->iov_len) {
			skipped -= part->iov_len;
			continue;
		}
		size_t length = part->iov_len - skipped < size ? part->iov_len - skipped : size;
		char *place = (char *)part->iov_base + skipped;
		if (t->direction == READING) memcpy(place, bytes, length);
		else memcpy(bytes, place, length);
		bytes = (char *)bytes + length;
		size -= length;
		skipped = 0;
	}
}

static long size_of(const struct msghdr *message) {
	if (message->msg_iovlen > IOV_MAX) return -EINVAL;
	if (message->msg_iovlen && !message->msg_iov) return -EFAULT;
	long size = 0;
	for (const struct iovec *part = message->msg_iov; part < message->msg_iov + message->msg_iovlen; part++) {
		if ((long)part->iov_len < 0 || __builtin_add_overflow(size, part->iov_len, &size)) return -EINVAL;
		if (part->iov_len && !part->iov_base) return -EFAULT;
	}
	return size;
}

// attempt transfers what it can without blocking. s is NULL unless the descriptor is a simulated socket.
static long attempt(struct socket *s, struct transfer *t) {
	if (s) return s->protocol == TCP ? transfer_tcp(s, t) : transfer_datagram(s, t);
	switch (descriptor(t->fd)->kind) {
	case PIPE:
		return transfer_pipe(t);
	case UNIX:
		return transfer_unix(t);
	}
	return -EBADF; // another thread has closed it
}

// wants_all reports whether a transfer continues after a partial result.
static bool wants_all(const struct socket *s, const struct transfer *t) {
	if (t->direction == WRITING) return true;
	if (!(t->flags & MSG_WAITALL)) return false;
	if (s) return s->protocol == TCP;
	int type = 0;
	KERNEL(getsockopt, t->fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type});
	return type == SOCK_STREAM && !(t->flags & MSG_PEEK);
}

// transfer reads or writes a message, and waits if the call is blocking. It returns the bytes transferred, or -errno.
long transfer(struct call *c, int fd, enum direction direction, struct msghdr *message, int flags) {
	long size = size_of(message);
	if (size < 0) return size;
	struct transfer t = {.fd = fd, .flags = flags, .direction = direction, .message = message, .size = size};
	struct wait w = {.fd = fd, .direction = direction, .socket = socket_of(fd)};
	if (w.socket && flags & MSG_OOB) return refuse_call(EOPNOTSUPP, "MSG_OOB", -1, -1);
	if (w.socket && flags & MSG_FASTOPEN) return -EOPNOTSUPP; // as on a system with TCP Fast Open turned off
	if (w.socket && flags & MSG_ERRQUEUE && direction == READING) return -EAGAIN;
	for (;;) {
		long result = attempt(w.socket, &t);
		if (result > 0) {
			t.done += result;
			if (t.done >= t.size || !wants_all(w.socket, &t)) return t.done;
			continue;
		}
		if (result == -EAGAIN && flags & MSG_DONTWAIT) {
			yield_if_spinning();
		} else if (result == -EAGAIN) {
			result = await_descriptor(c, &w);
			if (!result) continue;
		}
		return t.done ? (long)t.done : result;
	}
}

// transfer_messages implements sendmmsg and recvmmsg. As in Linux, the timeout is checked only after a message.
long transfer_messages(struct call *c, enum direction direction) {
	struct mmsghdr *messages = (struct mmsghdr *)c->a[1];
	unsigned count = c->a[2], done = 0;
	int flags = c->a[3];
	int64_t deadline = direction == READING ? after(nanoseconds((struct timespec *)c->a[4])) : NEVER;
	if (count && !messages) return -EFAULT;
	while (done < count && done < IOV_MAX) {
		long result = transfer(c, c->a[0], direction, &messages[done].msg_hdr, flags & ~MSG_WAITFORONE);
		if (result < 0) return done ? (long)done : result;
		messages[done++].msg_len = result;
		if (flags & MSG_WAITFORONE) flags |= MSG_DONTWAIT;
		if (world->now >= deadline) break;
	}
	return done;
}

enum { FILE_BUFFER = 64 << 10 };

static long copy_file(struct call *c, char *buffer, int64_t offset, size_t size) {
	size_t done = 0;
	while (done < size) {
		size_t wanted = size - done < FILE_BUFFER ? size - done : FILE_BUFFER;
		long length = KERNEL(pread64, c->a[1], buffer, wanted, offset + done);
		struct iovec part = {buffer, length};
		struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1};
		long sent = length > 0 ? transfer(c, c->a[0], WRITING, &message, 0) : length;
		if (sent <= 0) return done ? (long)done : sent;
		done += sent;
		if (sent < length) break;
	}
	return done;
}

// send_file implements sendfile to a socket or a pipe. It has its own buffer, because other threads run while it waits.
long send_file(struct call *c) {
	int file = c->a[1];
	int64_t *position = (int64_t *)c->a[2];
	if (descriptor(file)->kind >= RANDOM) return -EINVAL; // the kinds from RANDOM on are not regular files
	int64_t offset = position ? *position : KERNEL(lseek, file, 0, SEEK_CUR);
	if (offset < 0) return position ? -EINVAL : offset;
	long buffer = KERNEL(mmap, 0, FILE_BUFFER, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (buffer < 0) return buffer;
	long sent = copy_file(c, (char *)buffer, offset, c->a[3]);
	KERNEL(munmap, buffer, FILE_BUFFER);
	if (sent > 0 && position) *position += sent;
	if (sent > 0 && !position) KERNEL(lseek, file, offset + sent, SEEK_SET);
	return sent;
}
