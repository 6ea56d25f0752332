// epoll for a guest. An instance is a real instance of the kernel, and watches the kernel's descriptors. Its interests
// (registrations) in simulated sockets are kept in the shared memory (world), where all processes that have inherited
// the instance find them.
//
// KERNEL makes a real system call, and pass makes the intercepted call c for real; c->a has its arguments. OWN(TURN_FD)
// is one of the library's own descriptors, which no instance watches.
#include "trap.h"

#include <sys/epoll.h>

#define INTERESTS (world->network.interests)
#define EACH_INTEREST(i) for (struct interest *i = INTERESTS; i < INTERESTS + world->network.used_interests; i++)

enum { ALWAYS_WATCHED = EPOLLERR | EPOLLHUP }; // only cleared after EPOLLONESHOT has fired

long create_epoll(int flags) {
	long fd = set_kind(KERNEL(epoll_create1, flags), EPOLL);
	if (fd < 0) return fd;
	descriptor(fd)->epoll = ++world->network.last_epoll;
	descriptor(fd)->last_task = world->last_id;
	return fd;
}

static void remove_interest(struct interest *i) {
	struct network *n = &world->network;
	i->epoll = 0;
	while (n->used_interests && !n->interests[n->used_interests - 1].epoll) n->used_interests--;
}

// forget_epoll is called when a process has closed an instance. If another process may have it, too, its interests stay
// until their sockets are closed.
void forget_epoll(const struct descriptor *closed) {
	EACH_TASK(t) {
		if (!t->is_thread && t->id > closed->last_task) return;
	}
	EACH_INTEREST(i)
		if (i->epoll == closed->epoll) remove_interest(i);
}

// watched_socket returns NULL if the entry is free, or its socket is closed.
static struct socket *watched_socket(const struct interest *i) {
	struct socket *s = &world->network.sockets[i->slot];
	return i->epoll && s->serial == i->serial ? s : NULL;
}

// edges_of counts the changes of a socket that concern an interest. With EPOLLET, a report needs a new count.
static uint32_t edges_of(const struct interest *i, const struct socket *s) {
	uint32_t sum = s->edges[STATE_EDGE];
	if (i->events & (EPOLLIN | EPOLLRDNORM)) sum += s->edges[INPUT_EDGE];
	if (i->events & (EPOLLOUT | EPOLLWRNORM)) sum += s->edges[OUTPUT_EDGE];
	return sum;
}

// due_events returns the events to report for an interest, or 0 if it belongs to another instance.
static uint32_t due_events(struct interest *i, uint32_t epoll) {
	struct socket *s = i->epoll == epoll ? watched_socket(i) : NULL;
	if (!s || (i->events & EPOLLET && i->reported == edges_of(i, s))) return 0;
	return (uint16_t)socket_events(s) & i->events;
}

static struct interest *find_interest(uint32_t epoll, int fd, const struct socket *s) {
	EACH_INTEREST(i)
		if (i->epoll == epoll && i->fd == fd && i->serial == s->serial) return i;
	return NULL;
}

static struct interest *free_interest(void) {
	struct network *n = &world->network;
	EACH_INTEREST(i)
		if (!watched_socket(i)) return i;
	return n->used_interests < MAX_INTERESTS ? &n->interests[n->used_interests++] : NULL;
}

static long control_interest(uint32_t epoll, int operation, int fd, const struct epoll_event *event) {
	struct socket *s = socket_of(fd);
	struct interest *i = find_interest(epoll, fd, s);
	if (operation != EPOLL_CTL_DEL && !event) return -EFAULT;
	switch (operation) {
	case EPOLL_CTL_ADD:
		if (i) return -EEXIST;
		i = free_interest();
		if (!i) return refuse_call(ENOSPC, "epoll_ctl for more sockets than", MAX_INTERESTS, -1);
		break;
	case EPOLL_CTL_MOD:
		if (!i) return -ENOENT;
		if ((event->events | i->events) & EPOLLEXCLUSIVE) return -EINVAL;
		break;
	case EPOLL_CTL_DEL:
		if (!i) return -ENOENT;
		remove_interest(i);
		return 0;
	default:
		return -EINVAL;
	}
	*i = (struct interest){
		.epoll = epoll, .slot = s - world->network.sockets, .serial = s->serial, .fd = fd,
		.events = event->events | ALWAYS_WATCHED, .data = event->data.u64,
	};
	i->reported = edges_of(i, s) - 1; // what is ready now counts as an edge
	return 0;
}

static void wake_epoll(uint32_t epoll) {
	EACH_TASK(t) {
		if (t->waits_for == AWAITS_DESCRIPTORS && world->network.tasks[t - world->tasks].epoll == epoll)
			t->state = READY;
	}
}

// check_instance returns the error for a descriptor that is not an epoll instance known to the library.
static long check_instance(int fd) {
	enum fd_kind kind = descriptor(fd)->kind;
	if (kind == EPOLL) return 0;
	if (kind == UNKNOWN) return -EBADF;
	bool is_instance = KERNEL(epoll_ctl, fd, EPOLL_CTL_DEL, OWN(TURN_FD), NULL) == -ENOENT;
	return is_instance ? refuse_call(EINVAL, "an epoll descriptor from another program", -1, -1) : -EINVAL;
}

long control_epoll(struct call *c) {
	int operation = c->a[1], fd = c->a[2];
	const struct epoll_event *event = (struct epoll_event *)c->a[3];
	long error = check_instance(c->a[0]);
	if (error) return error;
	uint32_t epoll = descriptor(c->a[0])->epoll;
	enum fd_kind kind = descriptor(fd)->kind;
	if (kind == EPOLL && descriptor(fd)->epoll != epoll) return refuse_call(EINVAL, "epoll within epoll", -1, -1);
	error = kind == SIMULATED ? control_interest(epoll, operation, fd, event) : pass(c);
	if (error || operation == EPOLL_CTL_DEL) return error;
	// awaits_room says that a task may wait until a real pipe or unix socket becomes writable.
	if (kind != SIMULATED && event->events & EPOLLOUT) world->network.awaits_room = true;
	wake_epoll(epoll);
	return 0;
}

bool epoll_has_events(const struct descriptor *epoll) {
	EACH_INTEREST(i)
		if (due_events(i, epoll->epoll)) return true;
	return false;
}

// watch_epoll prepares a wait for an instance.
void watch_epoll(const struct descriptor *epoll) {
	world->network.tasks[self - world->tasks].epoll = epoll->epoll;
	EACH_INTEREST(i)
		if (i->epoll == epoll->epoll && watched_socket(i)) watch_socket(watched_socket(i));
}

// report_interest returns how many events it has stored: 0 or 1.
static long report_interest(struct interest *i, uint32_t epoll, struct epoll_event *into) {
	uint32_t events = due_events(i, epoll);
	if (i->epoll != epoll || !watched_socket(i)) return 0;
	i->reported = edges_of(i, watched_socket(i));
	if (!events) return 0;
	*into = (struct epoll_event){.events = events, .data.u64 = i->data};
	if (i->events & EPOLLONESHOT) i->events = 0;
	return 1;
}

// report_events visits the interests round-robin, with the kernel's own events as the last entry. If there is no room
// for all events, the next call continues where this call has stopped, so that no socket starves.
static long report_events(int fd, struct descriptor *epoll, struct epoll_event *events, int room) {
	uint32_t places = world->network.used_interests + 1, first = epoll->cursor;
	long count = 0;
	for (uint32_t step = 0; step < places && count < room; step++) {
		uint32_t place = (first + step) % places;
		long found = place == places - 1 ? KERNEL(epoll_pwait, fd, events + count, room - count, 0, NULL, 0)
		                                 : report_interest(&INTERESTS[place], epoll->epoll, events + count);
		if (found < 0) return found;
		count += found;
		epoll->cursor = count == room ? place + 1 : 0;
	}
	return count;
}

long await_epoll(struct call *c, int64_t deadline, const uint64_t *mask) {
	int fd = c->a[0], room = c->a[2];
	struct epoll_event *events = (struct epoll_event *)c->a[1];
	if (room <= 0) return -EINVAL;
	if (!events) return -EFAULT;
	if (world->now >= deadline) yield_if_spinning();
	for (;;) {
		if (world->network.has_closed && epoll_has_events(descriptor(fd))) flush_closes(); // skip closed sockets
		long result = check_instance(fd);
		if (!result) result = report_events(fd, descriptor(fd), events, room);
		if (result || world->now >= deadline) return result;
		watch_epoll(descriptor(fd));
		result = await_change(c, deadline, mask, true);
		if (result) return result;
	}
}
