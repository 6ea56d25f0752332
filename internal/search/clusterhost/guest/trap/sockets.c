// What all simulated sockets have in common: their slots in the socket table, their addresses, and requests to the
// host. world is the memory that the guest shares with the host, and self is the calling task (thread). KERNEL makes a
// real system call, which is not intercepted. OWN(x) is the number of this library's own descriptor x, and park
// suspends the calling task. The field own of a socket is its local address, and the field a of a call has the
// arguments of the intercepted system call.
#include "calls.h"

#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/stat.h>

enum { SOCKET_FLAGS = SOCK_NONBLOCK | SOCK_CLOEXEC, IPV4_AT = 12 }; // IPV4_AT: offset in an IPv4-mapped address
static const struct endpoint any_ipv4 = {.address = {[10] = 0xff, [11] = 0xff}};

struct socket *socket_of(int fd) {
	const struct descriptor *d = descriptor(fd);
	return d->kind == SIMULATED ? &world->network.sockets[d->slot] : NULL;
}

uint8_t *inbox_of(const struct socket *s) { return world->network.inboxes[s - world->network.sockets]; }

// attach_descriptor opens the first descriptor of a socket.
long attach_descriptor(struct socket *s, int flags) {
	long fd = set_kind(KERNEL(socket, AF_UNIX, SOCK_STREAM | flags, 0), SIMULATED);
	if (fd < 0) return fd;
	uint32_t slot = s - world->network.sockets;
	struct stat status;
	struct epoll_event always_ready = {.events = EPOLLOUT, .data.u32 = slot};
	long error = KERNEL(fstat, fd, &status) ?: KERNEL(epoll_ctl, OWN(NETWORK_FD), EPOLL_CTL_ADD, fd, &always_ready);
	if (error) {
		descriptor(fd)->kind = UNKNOWN;
		KERNEL(close, fd);
		return error;
	}
	descriptor(fd)->slot = slot;
	s->inode = status.st_ino;
	return fd;
}

// free_slot returns an unused entry of the socket table, or NULL. An entry whose serial number is 0 is unused.
static struct socket *free_slot(void) {
	struct network *n = &world->network;
	for (struct socket *s = n->sockets; s < n->sockets + n->used_sockets; s++)
		if (!s->serial) return s;
	return n->used_sockets < MAX_SOCKETS ? &n->sockets[n->used_sockets++] : NULL;
}

// protocol_of returns the simulated protocol for the arguments of socket(), or a negated error number.
static long protocol_of(int family, int type, int protocol) {
	if (family == AF_NETLINK && protocol == NETLINK_ROUTE) return NETLINK;
	if (family != AF_INET && family != AF_INET6) return refuse_call(EAFNOSUPPORT, "socket of family", family, protocol);
	if (type == SOCK_STREAM && (!protocol || protocol == IPPROTO_TCP)) return TCP;
	if (type == SOCK_DGRAM && (!protocol || protocol == IPPROTO_UDP)) return UDP;
	return refuse_call(EPROTONOSUPPORT, "socket of type", type, protocol);
}

long open_socket(int family, int type, int protocol) {
	if (family == AF_UNIX) return open_unix(type, protocol);
	long simulated = protocol_of(family, type & ~SOCKET_FLAGS, protocol);
	if (simulated < 0) return simulated;
	struct socket *s = free_slot();
	if (!s) {
		submit(NULL, (struct request){.kind = REQUEST_FLUSH}); // frees the slots of closed sockets
		s = free_slot();
	}
	if (!s) return refuse_call(ENFILE, "more sockets than", MAX_SOCKETS, -1);
	*s = (struct socket){.protocol = simulated, .is_ipv6 = family == AF_INET6};
	if (family == AF_INET) s->local_end = any_ipv4;
	set_default_options(s);
	long fd = attach_descriptor(s, type & SOCKET_FLAGS);
	if (fd >= 0) s->serial = ++world->network.last_serial;
	return fd;
}

short socket_events(struct socket *s) {
	short events = s->protocol == TCP ? tcp_events(s) : datagram_events(s);
	if (s->pending_error) events |= POLLERR;
	if (s->read_shut && s->write_shut) events |= POLLHUP;
	if (s->read_shut) events |= POLLIN | POLLRDHUP;
	if (events & POLLIN) events |= POLLRDNORM;
	if (events & POLLOUT) events |= POLLWRNORM;
	return events;
}

// watch_socket has the host wake this task at the next change of a socket.
void watch_socket(struct socket *s) {
	size_t index = self - world->tasks;
	s->waiters[index / 64] |= 1ULL << index % 64;
}

// take_error returns the pending error, negated, and clears it.
long take_error(struct socket *s) {
	long error = -s->pending_error;
	s->pending_error = 0;
	return error;
}

// add_request appends a request to the outbox, from which the host reads it, and returns where the caller writes the
// request's data. Other tasks may run first, if the outbox is full.
void *add_request(const struct socket *s, struct request request) {
	enum { RESERVE = MAX_TASKS * sizeof request }; // each task can always ask for a flush
	struct network *n = &world->network;
	size_t size = sizeof request + (request.size + 3) / 4 * 4;
	request.task = self - world->tasks;
	request.slot = s ? s - n->sockets : 0;
	request.serial = s ? s->serial : 0;
	while (request.kind != REQUEST_FLUSH && n->used_outbox + size + RESERVE > OUTBOX_SIZE)
		submit(NULL, (struct request){.kind = REQUEST_FLUSH});
	uint8_t *place = n->outbox + n->used_outbox;
	n->used_outbox += size;
	return mempcpy(place, &request, sizeof request);
}

// await_result returns the result of the latest request of this task: 0 or an error. No time passes meanwhile.
long await_result(void) {
	enum { PENDING = -1 };
	int32_t *result = &world->network.tasks[self - world->tasks].result;
	*result = PENDING;
	while (*result == PENDING) park(NEVER, AWAITS_SOCKETS);
	return -*result;
}

long submit(const struct socket *s, struct request request) {
	add_request(s, request);
	return await_result();
}

// copy_result copies as much of a value as *room allows, and then sets *room to the value's whole size.
long copy_result(void *into, socklen_t *room, const void *value, socklen_t size) {
	if (!room || (*room && !into)) return -EFAULT;
	if ((int)*room < 0) return -EINVAL;
	if (*room) memcpy(into, value, *room < size ? *room : size);
	*room = size;
	return 0;
}

long read_address(const struct socket *s, const void *address, socklen_t size, struct endpoint *into) {
	const struct sockaddr_in *four = address;
	const struct sockaddr_in6 *six = address;
	if (size < sizeof *four) return -EINVAL;
	if (!address) return -EFAULT;
	if (four->sin_family == AF_INET && (!s->is_ipv6 || s->protocol == UDP)) {
		*into = any_ipv4;
		memcpy(into->address + IPV4_AT, &four->sin_addr, sizeof four->sin_addr);
	} else if (s->is_ipv6 && size < offsetof(struct sockaddr_in6, sin6_scope_id)) {
		return -EINVAL;
	} else if (s->is_ipv6 && six->sin6_family == AF_INET6) {
		memcpy(into->address, &six->sin6_addr, sizeof six->sin6_addr);
	} else {
		return -EAFNOSUPPORT;
	}
	into->port = __builtin_bswap16(four->sin_port);
	return 0;
}

long write_address(const struct socket *s, const struct endpoint *e, void *into, socklen_t *size) {
	if (s->protocol == NETLINK) {
		struct sockaddr_nl link = {.nl_family = AF_NETLINK, .nl_pid = e->port};
		return copy_result(into, size, &link, sizeof link);
	}
	if (s->is_ipv6) {
		struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = __builtin_bswap16(e->port)};
		memcpy(&six.sin6_addr, e->address, sizeof six.sin6_addr);
		return copy_result(into, size, &six, sizeof six);
	}
	struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = __builtin_bswap16(e->port)};
	memcpy(&four.sin_addr, e->address + IPV4_AT, sizeof four.sin_addr);
	return copy_result(into, size, &four, sizeof four);
}

long bind_socket(struct socket *s, const void *address, socklen_t size) {
	if (s->protocol == NETLINK) { // no network interface ever changes, so netlink's multicast groups get no messages
		s->local_end.port = s->serial;
		return 0;
	}
	struct request request = {.kind = REQUEST_BIND};
	return read_address(s, address, size, &request.endpoint) ?: submit(s, request);
}

long listen_on_socket(struct socket *s) {
	return s->protocol == TCP ? submit(s, (struct request){.kind = REQUEST_LISTEN}) : -EOPNOTSUPP;
}

long connect_socket(struct call *c, struct socket *s) {
	return s->protocol == TCP ? connect_tcp(c, s) : connect_datagrams(s, (void *)c->a[1], c->a[2]);
}

long shut_down_socket(struct socket *s, unsigned how) {
	return how > SHUT_RDWR ? -EINVAL : submit(s, (struct request){.kind = REQUEST_SHUT_DOWN, .how = how});
}

long get_peer_address(const struct socket *s, void *into, socklen_t *size) {
	return s->state == CONNECTED ? write_address(s, &s->peer, into, size) : -ENOTCONN;
}
