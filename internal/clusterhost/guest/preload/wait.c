// Waiting for descriptors: a task asks the kernel without waiting, and parks until the answer may be another one.
#include "world.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>

// RETRY returns the first result of an attempt that is not 0, or 0 at the deadline.
#define RETRY(until, attempt)                                      \
	for (int64_t deadline = (until);;) {                           \
		int result = (attempt);                                    \
		if (result != 0 || world->now >= deadline) return result;  \
		if (park(deadline, NULL)) return fail(EINTR);              \
	}

static int64_t after_ms(int ms) { return ms < 0 ? NEVER : after(ms * 1000000LL); }

// watch tells the host to wake this process when something arrives for a socket.
void watch(int fd) {
	if (!self) return;
	if (kind_of(fd) == LISTENER) self->listens = true;
	if (kind_of(fd) != CONNECTION) return;
	served = &world->network.connections[descriptors[fd].slot];
	served->owner = self->pid;
}

int epoll_ctl(int epoll, int operation, int fd, struct epoll_event *event) {
	if (operation != EPOLL_CTL_DEL) watch(fd);
	return syscall(SYS_epoll_ctl, epoll, operation, fd, event);
}

int epoll_wait(int epoll, struct epoll_event *events, int room, int ms) {
	if (!self) return REAL(epoll_wait)(epoll, events, room, ms);
	RETRY(after_ms(ms), REAL(epoll_wait)(epoll, events, room, 0));
}

int poll(struct pollfd *list, nfds_t count, int ms) {
	if (!self) return REAL(poll)(list, count, ms);
	for (nfds_t i = 0; i < count; i++) watch(list[i].fd);
	RETRY(after_ms(ms), REAL(poll)(list, count, 0));
}

static int select_now(int count, fd_set *sets[3], const fd_set wanted[3]) {
	for (int i = 0; i < 3; i++)
		if (sets[i]) *sets[i] = wanted[i];
	return REAL(select)(count, sets[0], sets[1], sets[2], &(struct timeval){0});
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *t) {
	if (!self) return REAL(select)(count, reads, writes, errors, t);
	fd_set *sets[3] = {reads, writes, errors}, wanted[3];
	for (int i = 0; i < 3; i++) {
		if (!sets[i]) continue;
		wanted[i] = *sets[i];
		for (int fd = 0; fd < count; fd++)
			if (FD_ISSET(fd, sets[i])) watch(fd);
	}
	RETRY(t ? after(nanoseconds(&(struct timespec){t->tv_sec, t->tv_usec * 1000})) : NEVER,
	      select_now(count, sets, wanted));
}

// await_input waits where reading from a socket or a pipe would block. As with SA_RESTART, signals do not end it.
void await_input(int fd) {
	if (!self || kind_of(fd) == PLAIN || fcntl(fd, F_GETFL) & O_NONBLOCK) return;
	while (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1) < 0 && errno == EINTR) {}
}
