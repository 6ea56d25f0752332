// Generates sequences of operations on sockets and pipes, runs them, and prints their results. No operation waits. The
// arguments are the first seed and the number of sequences.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SLOTS = 6, PORTS = 2, STEPS = 60 };
enum kind { CLOSED, TCP, UDP, UNIX, PIPE };

static struct slot {
	enum kind kind;
	int fd, family;
	int number; // of the socket, which duplicates share
} slots[SLOTS];

// Linux has rules of its own for a socket that connects after shutdown, or listens after either.
static bool is_shut[STEPS * SLOTS], has_dialed[STEPS * SLOTS];
static int opened;

static unsigned long state;
static int first_port, epoll, edge_epoll, courier[2], broken_pipes;
static bool has_server;
static bool is_dialed[PORTS]; // Linux keeps such a port in TIME_WAIT, which is not simulated.

static int draw(int count) {
	state = state * 6364136223846793005UL + 1442695040888963407UL;
	return (state >> 33) % count;
}

static long show(const char *what, long result) {
	if (result < 0) printf(" %s: %s", what, strerrorname_np(errno));
	else printf(" %s: ok %ld", what, result);
	return result;
}

union address {
	struct sockaddr any;
	struct sockaddr_in four;
	struct sockaddr_in6 six;
};

static union address address_of(int family, int host, int port) {
	static const char *const four[] = {"127.0.0.1", "0.0.0.0", "127.0.0.1", "127.0.0.2"};
	static const char *const six[] = {"::ffff:127.0.0.1", "::", "::1", "::ffff:127.0.0.2"};
	union address a = {0};
	a.four.sin_family = family;
	a.four.sin_port = htons(port < PORTS ? first_port + port : 0);
	if (family == AF_INET) inet_pton(family, four[host], &a.four.sin_addr);
	else inet_pton(family, six[host], &a.six.sin6_addr);
	printf(" %s/%d", (family == AF_INET ? four : six)[host], port);
	return a;
}

// port_of returns the number of one of the sequence's ports, PORTS for an ephemeral one, and -1 for none.
static int port_of(const union address *a) {
	int port = ntohs(a->four.sin_port);
	return !port ? -1 : port >= first_port && port < first_port + PORTS ? port - first_port : PORTS;
}

static int own_port(const struct slot *s) {
	union address a = {0};
	getsockname(s->fd, &a.any, &(socklen_t){sizeof a});
	return port_of(&a);
}

static void show_address(const union address *a, socklen_t size) {
	char text[INET6_ADDRSTRLEN];
	const void *host = a->any.sa_family == AF_INET ? (void *)&a->four.sin_addr : &a->six.sin6_addr;
	if (size > sizeof(sa_family_t)) printf(" %s/%d", inet_ntop(a->any.sa_family, host, text, sizeof text), port_of(a));
}

static struct slot *keep(int fd, enum kind kind, int family) {
	if (fd < 0) return NULL;
	struct slot *s = slots;
	while (s < slots + SLOTS && s->kind != CLOSED) s++;
	if (s == slots + SLOTS) {
		close(fd);
		return NULL;
	}
	*s = (struct slot){kind, fd, family, opened++};
	if (kind == TCP) setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	printf(" -> %d", (int)(s - slots));
	return s;
}

static struct slot *open_socket(enum kind kind) {
	int family = draw(3) ? AF_INET : AF_INET6;
	printf(" %s%d", kind == TCP ? "tcp" : "udp", family == AF_INET ? 4 : 6);
	return keep(socket(family, (kind == TCP ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK, 0), kind, family);
}

static void bind_to(struct slot *s, int host, int port) {
	if (s->kind > UDP || (s->kind == TCP && port < PORTS && is_dialed[port])) return;
	union address a = address_of(s->family, host, port);
	show("bind", bind(s->fd, &a.any, sizeof a));
}

static void connect_to(struct slot *s, int host, int port) {
	if (s->kind > UDP || is_shut[s->number]) return;
	if (s->kind == TCP && own_port(s) == port) return; // Linux would connect it to itself.
	if (s->kind == TCP && own_port(s) >= 0 && own_port(s) < PORTS) is_dialed[own_port(s)] = true;
	if (s->kind == TCP) is_dialed[port] = has_dialed[s->number] = true;
	union address a = address_of(s->family, host, port);
	show("connect", connect(s->fd, &a.any, sizeof a));
}

static void do_listen(struct slot *s) {
	if (!is_shut[s->number] && !has_dialed[s->number]) show("listen", listen(s->fd, 100));
}

static void do_bind(struct slot *s) { bind_to(s, draw(4), draw(PORTS + 1)); }
static void do_connect(struct slot *s) { connect_to(s, draw(4), draw(PORTS)); }

static void do_accept(struct slot *s) {
	union address a;
	socklen_t size = sizeof a;
	int fd = accept4(s->fd, &a.any, &size, SOCK_NONBLOCK);
	if (show("accept", fd < 0 ? fd : 0) == 0) show_address(&a, size);
	keep(fd, TCP, s->family);
}

// do_open mostly takes several steps at once, so that sequences get to connections.
static void do_open(struct slot *s) {
	int ends[2], how = draw(12);
	if (how < 2) {
		if (how) pipe2(ends, O_NONBLOCK);
		else socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
		keep(ends[0], how ? PIPE : UNIX, AF_UNIX);
		keep(ends[1], how ? PIPE : UNIX, AF_UNIX);
		return;
	}
	s = open_socket(how < 5 ? UDP : TCP);
	if (!s || how == 2 || how == 5) return;
	if (s->kind == UDP || !has_server) {
		has_server |= s->kind == TCP;
		bind_to(s, draw(2), s->kind == UDP ? draw(PORTS) : 0);
		if (s->kind == TCP) do_listen(s);
		return;
	}
	connect_to(s, 0, 0);
	for (struct slot *other = slots; other < slots + SLOTS && draw(20); other++)
		if (other->kind == TCP && own_port(other) == 0) do_accept(other);
}

static void do_write(struct slot *s) {
	char data[40];
	for (size_t i = 0; i < sizeof data; i++) data[i] = 'a' + draw(26);
	struct iovec parts[] = {{data, draw(3)}, {data + 20, draw(20)}};
	if (s->kind == UDP && draw(2)) {
		union address a = address_of(s->family, draw(4), draw(PORTS));
		show("sendto", sendto(s->fd, data, draw(20), 0, &a.any, sizeof a));
	} else if (draw(2)) {
		show("send", send(s->fd, data, draw(20), MSG_NOSIGNAL));
	} else if (parts[1].iov_len) {
		show("writev", writev(s->fd, parts, 2));
	}
	printf(" SIGPIPE %d", broken_pipes);
}

static void do_read(struct slot *s) {
	static const int flags[] = {0, 0, MSG_PEEK, MSG_WAITALL};
	char data[32];
	union address a;
	struct iovec parts[] = {{data, 2}, {data + 2, draw(30)}};
	struct msghdr m = {.msg_name = &a, .msg_namelen = sizeof a, .msg_iov = parts, .msg_iovlen = 2};
	bool plain = draw(2);
	long size = plain ? show("read", read(s->fd, data, draw(32))) : show("recvmsg", recvmsg(s->fd, &m, flags[draw(4)]));
	if (size > 0) printf(" %.*s", (int)size, data);
	if (size < 0 || plain) return;
	printf(" flags %x", m.msg_flags);
	show_address(&a, m.msg_namelen);
}

static void do_shutdown(struct slot *s) {
	int how = draw(3);
	is_shut[s->number] = true;
	printf(" %d", how);
	show("shutdown", shutdown(s->fd, how));
}

static void do_close(struct slot *s) {
	show("close", draw(2) ? close(s->fd) : syscall(SYS_close_range, s->fd, s->fd, 0));
	s->kind = CLOSED;
}

static void do_dup(struct slot *s) {
	printf(" dup: ok");
	struct slot *copy = keep(draw(2) ? dup(s->fd) : fcntl(s->fd, F_DUPFD_CLOEXEC, 70), s->kind, s->family);
	if (copy) copy->number = s->number;
}

// do_pass sends the descriptor over a unix socket, closes it, and takes the one that arrives.
static void do_pass(struct slot *s) {
	char control[CMSG_SPACE(sizeof(int))];
	struct msghdr m = {
		.msg_iov = &(struct iovec){&(char){0}, 1}, .msg_iovlen = 1,
		.msg_control = control, .msg_controllen = sizeof control,
	};
	*CMSG_FIRSTHDR(&m) = (struct cmsghdr){CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS};
	memcpy(CMSG_DATA(CMSG_FIRSTHDR(&m)), &s->fd, sizeof(int));
	sendmsg(courier[0], &m, 0);
	close(s->fd);
	show("pass", recvmsg(courier[1], &m, 0));
	memcpy(&s->fd, CMSG_DATA(CMSG_FIRSTHDR(&m)), sizeof(int));
}

static void do_poll(struct slot *s) {
	struct pollfd p = {s->fd, POLLIN | POLLOUT | POLLRDHUP | POLLPRI};
	show("poll", poll(&p, 1, 0));
	printf(" %x", p.revents);
	fd_set sets[3] = {0};
	for (int i = 0; i < 3; i++) FD_SET(s->fd, &sets[i]);
	show("select", select(s->fd + 1, &sets[0], &sets[1], &sets[2], &(struct timeval){0}));
	for (int i = 0; i < 3; i++) printf(" %d", FD_ISSET(s->fd, &sets[i]));
}

static void do_watch(struct slot *s) {
	static const int operations[] = {EPOLL_CTL_ADD, EPOLL_CTL_ADD, EPOLL_CTL_MOD, EPOLL_CTL_DEL};
	static const unsigned events[] = {EPOLLIN, EPOLLOUT, EPOLLIN | EPOLLRDHUP, EPOLLIN | EPOLLOUT | EPOLLONESHOT, 0};
	struct epoll_event e = {events[draw(5)], {.u64 = (uint64_t)s->number << 32 | draw(1 << 20)}};
	int operation = operations[draw(4)];
	printf(" %d %x", operation, e.events);
	show("epoll_ctl", epoll_ctl(epoll, operation, s->fd, &e));
	e.events |= EPOLLET;
	if (s->kind == UDP) e.events &= ~EPOLLOUT; // Linux has an edge after each datagram that has left.
	if (!(e.events & EPOLLONESHOT)) epoll_ctl(edge_epoll, operation, s->fd, &e);
}

static int by_data(const void *a, const void *b) {
	return (int)((const struct epoll_event *)a)->data.u32 - (int)((const struct epoll_event *)b)->data.u32;
}

static void show_events(const char *what, int instance) {
	struct epoll_event events[STEPS];
	int count = epoll_wait(instance, events, STEPS, 0);
	// After a shutdown, Linux has another edge when the delayed acknowledgement arrives.
	for (int i = count - 1; i >= 0; i--)
		if (instance == edge_epoll && is_shut[events[i].data.u64 >> 32]) events[i] = events[--count];
	show(what, count);
	qsort(events, count, sizeof *events, by_data);
	for (int i = 0; i < count; i++) printf(" %x:%x", events[i].data.u32, events[i].events);
}

static void do_wait(struct slot *s) {
	show_events("epoll_wait", epoll);
	show_events("edges", edge_epoll);
}

static void do_names(struct slot *s) {
	union address a;
	socklen_t size = sizeof a;
	if (show("getpeername", getpeername(s->fd, &a.any, &size)) == 0) show_address(&a, size);
	size = sizeof a;
	if (show("getsockname", getsockname(s->fd, &a.any, &size)) == 0) show_address(&a, size);
}

static void do_error(struct slot *s) {
	int value = 0;
	show("SO_ERROR", getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &value, &(socklen_t){sizeof value}) ?: value);
	show("FIONREAD", ioctl(s->fd, FIONREAD, &value) ?: value);
}

static void do_option(struct slot *s) {
	static const int options[][2] = {
		{SOL_SOCKET, SO_REUSEADDR},  {SOL_SOCKET, SO_KEEPALIVE}, {IPPROTO_IPV6, IPV6_V6ONLY},
		{IPPROTO_TCP, TCP_KEEPIDLE}, {IPPROTO_TCP, TCP_KEEPCNT}, {SOL_SOCKET, SO_LINGER},
	};
	static const int values[] = {0, 1, 1, 200, -1};
	const int *option = options[draw(6)];
	int value[2] = {values[draw(5)], 0}; // The second is the time of SO_LINGER.
	if (s->kind == UDP && option[1] == SO_REUSEADDR) return; // Linux picks one of two such sockets in its own way.
	printf(" %d %d %d", option[0], option[1], value[0]);
	show("setsockopt", setsockopt(s->fd, option[0], option[1], value, sizeof value));
	show("getsockopt", getsockopt(s->fd, option[0], option[1], value, &(socklen_t){sizeof(int)}) ?: value[0]);
}

static void (*const steps[])(struct slot *) = {
	do_open,  do_bind,  do_listen, do_connect, do_accept, do_write, do_write, do_write, do_write,    do_read,
	do_read,  do_read,  do_close,  do_close,   do_dup,    do_pass,  do_poll,  do_poll,  do_shutdown, do_watch,
	do_watch, do_wait,  do_wait,   do_names,   do_error,  do_option,
};

static void run_sequence(int seed) {
	printf("sequence %d\n", seed);
	state = seed * 0x9e3779b97f4a7c15UL;
	first_port = 2000 + seed % 10000 * PORTS;
	broken_pipes = opened = 0;
	has_server = false;
	memset(has_dialed, 0, sizeof has_dialed);
	memset(is_shut, 0, sizeof is_shut);
	memset(is_dialed, 0, sizeof is_dialed);
	epoll = epoll_create1(0);
	edge_epoll = epoll_create1(0);
	for (int i = 0; i < STEPS; i++) {
		struct slot *s = &slots[draw(SLOTS)];
		printf("%d", (int)(s - slots));
		(s->kind == CLOSED ? do_open : steps[draw(sizeof steps / sizeof *steps)])(s);
		printf("\n");
	}
	for (struct slot *s = slots; s < slots + SLOTS; s++) {
		if (s->kind != CLOSED) close(s->fd);
		s->kind = CLOSED;
	}
	close(epoll);
	close(edge_epoll);
}

static void count_broken_pipe(int signal) { broken_pipes++; }

int main(int count, char **arguments) {
	signal(SIGPIPE, count_broken_pipe);
	socketpair(AF_UNIX, SOCK_DGRAM, 0, courier);
	for (int i = 0; i < atoi(arguments[2]); i++) run_sequence(atoi(arguments[1]) + i);
}
