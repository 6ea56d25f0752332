// How a guest's thread (a task) waits for descriptors in virtual time: in a call that blocks, in poll, and in select.
// A descriptor is either a simulated socket, or belongs to the real kernel, as a pipe does.
// park suspends the task until a deadline or an event. interruption returns the result of a call if a signal
// interrupts its wait, and otherwise 0. KERNEL makes a real system call.
#include "trap.h"

static unsigned calls_in_vain; // non-blocking calls that found nothing since this process last waited

// yield_if_spinning lets other tasks run during a loop that polls without ever waiting, and lets time pass: 1 µs at
// first, and at most 1 ms.
void yield_if_spinning(void) {
	enum { CALLS_BETWEEN_PAUSES = 256, FIRST_PAUSE = 1000, MAX_DOUBLINGS = 10 };
	if (++calls_in_vain % CALLS_BETWEEN_PAUSES) return;
	unsigned doublings = calls_in_vain / CALLS_BETWEEN_PAUSES - 1;
	park(after(FIRST_PAUSE << (doublings < MAX_DOUBLINGS ? doublings : MAX_DOUBLINGS)), AWAITS_NOTHING);
}

// await_object suspends the task until the deadline, or until a simulated socket or, with of_kernel, a descriptor of
// the kernel may have changed.
static void await_object(int64_t deadline, bool of_kernel) {
	calls_in_vain = 0;
	park(deadline, of_kernel ? AWAITS_DESCRIPTORS : AWAITS_SOCKETS);
}

// await_socket waits for a change of s, and keeps it open meanwhile. It returns -EBADF if s was freed nevertheless.
static long await_socket(struct socket *s, int64_t deadline) {
	uint32_t serial = s->serial; // unique to this socket, so it shows whether s was reused
	watch_socket(s);
	s->holder = self->id;
	await_object(deadline, false);
	if (s->serial != serial) return -EBADF;
	if (s->holder == self->id) s->holder = 0;
	return 0;
}

// deadline_of returns when a blocking call times out. A socket's patience is its SO_RCVTIMEO or SO_SNDTIMEO.
static int64_t deadline_of(int fd, enum direction direction) {
	int64_t patience = 0;
	if (socket_of(fd)) patience = socket_of(fd)->io_timeouts[direction];
	else if (descriptor(fd)->kind == UNIX) patience = unix_patience(fd, direction);
	return patience ? after(patience) : NEVER;
}

// await_descriptor is for a call that would block. It returns 0 if the call should be attempted again, and otherwise
// the result of the call.
long await_descriptor(struct call *c, struct wait *w) {
	if (!w->deadline && is_nonblocking(w->fd)) {
		yield_if_spinning();
		return -EAGAIN;
	}
	if (!w->deadline) w->deadline = deadline_of(w->fd, w->direction);
	if (world->now >= w->deadline) return -EAGAIN;
	long error = interruption(c, w->deadline == NEVER);
	if (error) return error;
	if (w->socket) return await_socket(w->socket, w->deadline);
	if (w->direction == WRITING) world->network.awaits_room = true; // for room in a pipe or unix socket
	await_object(w->deadline, true);
	return 0;
}

// await_change waits until a socket that the task watches changes, or with of_kernel a descriptor of the kernel. It
// returns 0 or -EINTR. mask is the signal mask during the wait, or NULL.
long await_change(struct call *c, int64_t deadline, const uint64_t *mask, bool of_kernel) {
	long error = mask ? interruption_under(*mask) : interruption(c, false);
	if (!error) await_object(deadline, of_kernel);
	return error;
}

static bool has_kernel_descriptor(const struct pollfd *list, size_t count) {
	for (const struct pollfd *p = list; p < list + count; p++)
		if (p->fd >= 0 && !socket_of(p->fd)) return true;
	return false;
}

// poll_now implements poll without waiting.
static long poll_now(struct pollfd *list, size_t count) {
	bool asks_kernel = has_kernel_descriptor(list, count);
	long ready = asks_kernel ? KERNEL(ppoll, list, count, &(struct timespec){0}) : 0;
	if (ready < 0) return ready;
	ready = 0;
	for (struct pollfd *p = list; p < list + count; p++) {
		const struct descriptor *d = descriptor(p->fd);
		if (p->fd < 0) p->revents = 0;
		if (d->kind == SIMULATED) p->revents = socket_events(socket_of(p->fd)) & (p->events | POLLERR | POLLHUP);
		if (d->kind == EPOLL && epoll_has_events(d)) p->revents |= p->events & (POLLIN | POLLRDNORM);
		ready += p->revents != 0;
	}
	return ready;
}

// watch_all prepares a wait, and reports whether it includes descriptors of the kernel.
static bool watch_all(const struct pollfd *list, size_t count) {
	for (const struct pollfd *p = list; p < list + count; p++) {
		const struct descriptor *d = descriptor(p->fd);
		if (d->kind == SIMULATED) watch_socket(socket_of(p->fd));
		else if (d->kind == EPOLL) watch_epoll(d);
		else if (p->fd >= 0 && p->events & (POLLOUT | POLLWRNORM)) world->network.awaits_room = true;
	}
	return has_kernel_descriptor(list, count);
}

long poll_descriptors(struct call *c, int64_t deadline, const uint64_t *mask) {
	struct pollfd *list = (struct pollfd *)c->a[0]; // c->a has the arguments of the system call.
	unsigned count = c->a[1];
	if (count > MAX_FDS) return -EINVAL;
	if (count && !list) return -EFAULT;
	if (world->now >= deadline) yield_if_spinning();
	for (;;) {
		long result = poll_now(list, count);
		if (result || world->now >= deadline) return result;
		result = await_change(c, deadline, mask, watch_all(list, count));
		if (result) return result;
	}
}

// select is implemented by poll, for one word of its three sets at a time.
enum { SETS = 3, WORD = 64 };
static const short asked_by_set[SETS] = {POLLIN, POLLOUT, POLLPRI};
static const short counted_by_set[SETS] = {POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};

struct selection {
	int count;
	uint64_t *sets[SETS];
};

// list_word lists the descriptors in one 64-bit word of the sets as pollfds, and returns their number.
static size_t list_word(const struct selection *s, int word, struct pollfd list[WORD]) {
	size_t count = 0;
	for (int fd = word * WORD; fd < (word + 1) * WORD && fd < s->count; fd++) {
		short events = 0;
		for (int i = 0; i < SETS; i++)
			if (s->sets[i] && s->sets[i][word] >> fd % WORD & 1) events |= asked_by_set[i];
		if (events) list[count++] = (struct pollfd){.fd = fd, .events = events};
	}
	return count;
}

// select_now returns how many bits are ready. If stores is set, it clears the bits that are not ready.
static long select_now(const struct selection *s, bool stores) {
	long ready = 0;
	for (int word = 0; word * WORD < s->count; word++) {
		struct pollfd list[WORD];
		size_t count = list_word(s, word, list);
		long error = poll_now(list, count);
		if (error < 0) return error;
		for (int i = 0; i < SETS; i++) {
			uint64_t bits = 0;
			for (const struct pollfd *p = list; p < list + count; p++) {
				if (p->revents & POLLNVAL) return -EBADF;
				if (p->events & asked_by_set[i] && p->revents & counted_by_set[i]) bits |= 1ULL << p->fd % WORD;
			}
			ready += __builtin_popcountll(bits);
			if (stores && s->sets[i]) s->sets[i][word] = bits;
		}
	}
	return ready;
}

static bool watch_selection(const struct selection *s) {
	bool of_kernel = false;
	for (int word = 0; word * WORD < s->count; word++) {
		struct pollfd list[WORD];
		of_kernel |= watch_all(list, list_word(s, word, list));
	}
	return of_kernel;
}

long select_descriptors(struct call *c, int64_t deadline, const uint64_t *mask) {
	struct selection s = {c->a[0], {(uint64_t *)c->a[1], (uint64_t *)c->a[2], (uint64_t *)c->a[3]}};
	if (s.count < 0) return -EINVAL;
	s.count = descriptor_bound(s.count); // programs pass their limit of descriptors with sets that are smaller
	if (world->now >= deadline) yield_if_spinning();
	for (;;) {
		long result = select_now(&s, false);
		if (result < 0) return result;
		if (result || world->now >= deadline) return select_now(&s, true);
		result = await_change(c, deadline, mask, watch_selection(&s));
		if (result) return result;
	}
}
