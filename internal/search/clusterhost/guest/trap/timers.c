// The timers of a process: its alarm, POSIX timers, and timer descriptors. The host wakes the main thread when the
// first timer is due. world->now is the virtual time, and KERNEL makes a real system call.
#include "calls.h"

#include <poll.h>
#include <sys/time.h>
#include <sys/timerfd.h>

enum timer_kind { UNUSED, ALARM, POSIX, DESCRIPTOR };

struct timer {
	enum timer_kind kind;
	int clock;
	int64_t due, interval;
	int fd; // an eventfd, which counts expirations like a timerfd
	int signal, thread; // the signal to send, and the thread that gets it; thread 0 means the process
	union sigval value;
};

// The first timer is the alarm. The index of a POSIX timer is its ID.
static struct timer timers[256];
static int used_timers;

#define EACH_TIMER(t) for (struct timer *t = timers; t < timers + used_timers; t++)

// tell_host stores the time of the earliest timer in process->alarm, where the host reads it.
static void tell_host(void) {
	process->alarm = NEVER;
	EACH_TIMER(t) {
		if (t->kind != UNUSED && t->due < process->alarm) process->alarm = t->due;
	}
}

// start_timers forgets all timers but an alarm that the process had before it executed this program.
void start_timers(void) {
	timers[0] = (struct timer){.kind = ALARM, .due = process->alarm, .interval = process->alarm_interval};
	used_timers = 1;
}

// keep_only_alarm(true) prepares for execve, which only the alarm survives: it shows the host the alarm instead of the
// earliest timer. keep_only_alarm(false) undoes that.
void keep_only_alarm(bool only) {
	process->alarm = timers[0].due;
	process->alarm_interval = timers[0].interval;
	if (!only) tell_host();
}

static void send_signal(const struct timer *timer, uint64_t expirations) {
	siginfo_t info = {.si_signo = timer->signal, .si_code = SI_TIMER};
	info.si_timerid = timer - timers;
	info.si_overrun = expirations - 1;
	info.si_value = timer->value;
	if (!timer->thread) {
		KERNEL(rt_sigqueueinfo, self->pid, timer->signal, &info);
		mark_signaled(process, true);
	}
	EACH_TASK(t) {
		if (t->id != timer->thread) continue;
		KERNEL(rt_tgsigqueueinfo, t->pid, t->tid, timer->signal, &info);
		mark_signaled(t, false);
	}
}

static void fire(struct timer *t) {
	uint64_t expirations = t->interval ? 1 + (world->now - t->due) / t->interval : 1;
	bool again = t->interval && t->interval < NEVER - world->now;
	t->due = again ? t->due + (int64_t)expirations * t->interval : NEVER;
	if (t->kind == ALARM) {
		KERNEL(kill, self->pid, SIGALRM);
		mark_signaled(process, true);
	} else if (t->kind == DESCRIPTOR) {
		KERNEL(write, t->fd, &expirations, sizeof expirations);
		wake_descriptors(false);
	} else if (t->signal) {
		send_signal(t, expirations);
	}
}

void fire_timers(void) {
	EACH_TIMER(t) {
		if (t->kind != UNUSED && t->due <= world->now) fire(t);
	}
	tell_host();
}

static int64_t time_left(const struct timer *t) {
	return t->due == NEVER ? 0 : t->due > world->now ? t->due - world->now : 1;
}

// set_timer sets a timer, and returns its previous setting. The new and the previous setting may each be NULL.
long set_timer(struct timer *t, bool absolute, const struct itimerspec *wanted, struct itimerspec *old) {
	if (!t) return -EINVAL;
	struct itimerspec before = {timespec_of(t->interval), timespec_of(time_left(t))};
	if (wanted) {
		int64_t first = nanoseconds(&wanted->it_value);
		// The functions moment_of and after convert an absolute and a relative time to a virtual time.
		t->due = !first ? NEVER : absolute ? moment_of(t->clock, &wanted->it_value) : after(first);
		t->interval = nanoseconds(&wanted->it_interval);
		if (t->due <= world->now) fire(t);
		tell_host();
	}
	if (old) *old = before;
	return 0;
}

static struct timespec precise(struct timeval t) { return (struct timespec){t.tv_sec, t.tv_usec * 1000}; }
static struct timeval coarse(struct timespec t) { return (struct timeval){t.tv_sec, t.tv_nsec / 1000}; }

long set_alarm(int which, const struct itimerval *wanted, struct itimerval *old) {
	struct itimerspec setting = {0}, before = {0};
	if (wanted) setting = (struct itimerspec){precise(wanted->it_interval), precise(wanted->it_value)};
	// The other interval timers count CPU time, which never passes.
	if (which == ITIMER_REAL) set_timer(timers, false, wanted ? &setting : NULL, &before);
	if (old) *old = (struct itimerval){coarse(before.it_interval), coarse(before.it_value)};
	return 0;
}

long set_alarm_in_seconds(unsigned seconds) {
	long left = (time_left(timers) + SECOND - 1) / SECOND;
	set_timer(timers, false, &(struct itimerspec){.it_value = {seconds, 0}}, NULL);
	return left;
}

static struct timer *new_timer(enum timer_kind kind, int clock) {
	int i = 0;
	while (i < used_timers && timers[i].kind != UNUSED) i++;
	if (i == COUNT(timers)) return NULL;
	if (i == used_timers) used_timers++;
	timers[i] = (struct timer){.kind = kind, .clock = clock, .due = NEVER};
	return &timers[i];
}

long delete_timer(struct timer *t) {
	if (!t) return -EINVAL;
	t->kind = UNUSED;
	tell_host();
	return 0;
}

struct timer *posix_timer(int id) {
	return id >= 0 && id < used_timers && timers[id].kind == POSIX ? &timers[id] : NULL;
}

long create_posix_timer(int clock, const struct sigevent *event, int *id) {
	struct timer *t = new_timer(POSIX, clock);
	if (!t) return refuse_call(EAGAIN, "more timers than", COUNT(timers), -1);
	*id = t - timers;
	t->signal = !event ? SIGALRM : event->sigev_notify == SIGEV_NONE ? 0 : event->sigev_signo;
	t->value = event ? event->sigev_value : (union sigval){.sival_int = *id};
	if (event && event->sigev_notify & SIGEV_THREAD_ID) t->thread = event->_sigev_un._tid;
	if (clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) t->signal = 0;
	return 0;
}

long create_timer_descriptor(int clock, int flags) {
	struct timer *t = new_timer(DESCRIPTOR, clock);
	if (!t) return refuse_call(EMFILE, "more timers than", COUNT(timers), -1);
	t->fd = set_kind(KERNEL(eventfd2, 0, flags), PIPE);
	if (t->fd < 0) t->kind = UNUSED;
	return t->fd;
}

long set_timer_descriptor(int fd, int flags, const struct itimerspec *wanted, struct itimerspec *old) {
	EACH_TIMER(t) {
		if (t->kind != DESCRIPTOR || t->fd != fd) continue;
		if (wanted && KERNEL(ppoll, (&(struct pollfd){fd, POLLIN, 0}), 1, &(struct timespec){0}, NULL, 0) == 1)
			KERNEL(read, fd, &(uint64_t){0}, sizeof(uint64_t)); // Earlier expirations no longer count.
		return set_timer(t, flags & TFD_TIMER_ABSTIME, wanted, old);
	}
	return refuse_call(EINVAL, "a timer descriptor that was duplicated or inherited", -1, -1);
}

// close_timers is called before a range of descriptors is closed.
void close_timers(unsigned first, unsigned last) {
	EACH_TIMER(t) {
		if (t->kind == DESCRIPTOR && (unsigned)t->fd >= first && (unsigned)t->fd <= last) delete_timer(t);
	}
}
