// What a program sees of a TCP socket. The host moves it from state to state; see tcp_linux.go.
//
// submit sends a request to the host and waits for its result; add_request only queues a request. The unread bytes of a
// socket are in its inbox, from s->begin to s->end. c->a has the arguments of the system call.
#include "trap.h"

// A peer confirms what it has read in steps of CONFIRMED_AT bytes, so a window must be well above that.
enum { CONFIRMED_AT = 16 << 10, MIN_WINDOW = 64 << 10, MAX_REQUEST = 256 << 10 };

// window_of returns how many bytes a socket may send that the program at the other end has not read.
static uint32_t window_of(const struct socket *s) {
	return s->options[SEND_BUFFER] > MIN_WINDOW ? s->options[SEND_BUFFER] : MIN_WINDOW;
}

// room_of returns how many more bytes a socket may send now.
static uint32_t room_of(const struct socket *s) {
	return window_of(s) > s->in_flight ? window_of(s) - s->in_flight : 0;
}

short tcp_events(struct socket *s) {
	if (s->state == LISTENING) return s->queued ? POLLIN : 0;
	if (s->state == CONNECTING) return 0;
	short events = s->state == CONNECTED ? 0 : POLLHUP;
	if (s->begin < s->end) events |= POLLIN;
	if (s->write_shut || room_of(s) >= window_of(s) / 3) events |= POLLOUT;
	else s->wants_room = true;
	return events;
}

// empty_result returns the result of a read that finds no data. After a partial read, an error is kept for the next
// call.
static long empty_result(struct socket *s, const struct transfer *t) {
	if (s->peer_ended) return 0;
	if (s->pending_error) return t->done ? 0 : take_error(s);
	if (s->read_shut) return 0;
	return s->state == CONNECTED || s->state == CONNECTING ? -EAGAIN : -ENOTCONN;
}

static long receive(struct socket *s, struct transfer *t) {
	if (s->state == LISTENING) return -ENOTCONN;
	t->message->msg_namelen = 0;
	t->message->msg_controllen = 0;
	t->message->msg_flags = 0;
	size_t begin = s->begin + (t->flags & MSG_PEEK ? t->done : 0);
	if (begin >= s->end) return empty_result(s, t);
	size_t size = s->end - begin < t->size - t->done ? s->end - begin : t->size - t->done;
	if (!(t->flags & MSG_TRUNC)) copy_message(t, inbox_of(s) + begin, size);
	if (t->flags & MSG_PEEK) return size;
	s->begin += size;
	s->taken += size; // read, but not yet confirmed to the peer
	if (s->is_incoming) served = s; // the connection whose request the process now serves; see delays.c
	if (s->is_local && s->taken >= CONFIRMED_AT) submit(s, (struct request){.kind = REQUEST_FLUSH});
	return size;
}

static long fail_to_send(struct socket *s, const struct transfer *t) {
	if (t->done) return -EPIPE; // the call returns the bytes written so far
	long error = take_error(s) ?: -EPIPE;
	if (error == -EPIPE && !(t->flags & MSG_NOSIGNAL)) KERNEL(tgkill, self->pid, self->tid, SIGPIPE);
	return error;
}

static long send_bytes(struct socket *s, struct transfer *t) {
	if (s->state == CONNECTING) return -EAGAIN;
	if (s->state != CONNECTED || s->write_shut || s->pending_error) return fail_to_send(s, t);
	size_t size = t->size - t->done;
	if (!size) return 0;
	if (size > room_of(s)) size = room_of(s);
	if (size > MAX_REQUEST) size = MAX_REQUEST;
	if (!size) {
		s->wants_room = true;
		return -EAGAIN;
	}
	s->in_flight += size;
	copy_message(t, add_request(s, (struct request){.kind = REQUEST_SEND_BYTES, .size = size}), size);
	if (s->is_local) submit(s, (struct request){.kind = REQUEST_FLUSH}); // over loopback, data arrives within the call
	return size;
}

long transfer_tcp(struct socket *s, struct transfer *t) {
	return t->direction == READING ? receive(s, t) : send_bytes(s, t);
}

static long begin_connect(struct socket *s, const void *address, socklen_t size) {
	struct request request = {.kind = REQUEST_CONNECT};
	if (s->state != UNCONNECTED) return -EISCONN;
	long error = read_address(s, address, size, &request.endpoint) ?: submit(s, request);
	if (!error) s->connect_pending = true;
	return error;
}

long connect_tcp(struct call *c, struct socket *s) {
	const struct sockaddr *address = (struct sockaddr *)c->a[1];
	socklen_t size = c->a[2];
	if (address && size >= sizeof address->sa_family && address->sa_family == AF_UNSPEC)
		return submit(s, (struct request){.kind = REQUEST_DISCONNECT});
	struct wait w = {.fd = c->a[0], .direction = WRITING, .socket = s};
	bool begins = !s->connect_pending;
	long error = begins ? begin_connect(s, address, size) : 0;
	if (error) return error;
	if (begins && is_nonblocking(w.fd)) return -EINPROGRESS;
	while (s->state == CONNECTING) {
		error = await_descriptor(c, &w);
		if (error == -EAGAIN) return begins ? -EINPROGRESS : -EALREADY;
		if (error) return error;
	}
	s->connect_pending = false;
	if (s->state == CONNECTED) return 0;
	error = take_error(s) ?: -ECONNABORTED;
	submit(s, (struct request){.kind = REQUEST_DISCONNECT});
	return error;
}

// first_in_queue returns the oldest connection that a listener has not accepted. A serial is a socket's unique number.
static struct socket *first_in_queue(const struct socket *listener) {
	struct socket *first = NULL;
	for (struct socket *s = world->network.sockets; s < world->network.sockets + world->network.used_sockets; s++)
		if (s->serial && s->listener == listener->serial && (!first || s->serial < first->serial)) first = s;
	return first;
}

long accept_tcp(struct call *c, struct socket *listener, int flags) {
	if (listener->protocol != TCP) return -EOPNOTSUPP;
	if (flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) return -EINVAL;
	struct wait w = {.fd = c->a[0], .direction = READING, .socket = listener};
	while (!listener->queued) {
		long error = listener->state == LISTENING ? await_descriptor(c, &w) : -EINVAL;
		if (error) return error;
	}
	struct socket *s = first_in_queue(listener);
	long fd = attach_descriptor(s, flags);
	if (fd < 0) return fd;
	s->listener = 0;
	listener->queued--;
	if (c->a[1]) write_address(s, &s->peer, (void *)c->a[1], (socklen_t *)c->a[2]);
	return fd;
}
