// Added to package msan by windtunnel: the functions of libc that concern time. Shared libraries call these, too.
//
// C code has one clock. A goroutine that sleeps in C lets the others run, as in time.Sleep, and reads their clock. A
// wait for a descriptor, a condition or a semaphore is real; if it expires, the clock advances to its deadline, and the
// run notes that. The scheduler knows neither the threads that C code starts nor the timers of the kernel. Once C code
// starts such a thread or timer, the clock of C continues at the real rate.

//go:build !msan

#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>
#if __has_include(<threads.h>)
#include <threads.h>
#endif

#define SECOND 1000000000LL
#define MILLISECOND 1000000LL
#define WEAK __attribute__((weak)) // Portable libraries may define the function themselves.

struct shared_time { // shared with the Go runtime; seededTimeOfC in ../clock_c.go describes the fields
	uint64_t thread;
	int64_t wall, mono;
	uint64_t reads_clock, reads_real_clock, waits_real_time;
} windtunnel_time;

void windtunnelSleep(long long nanoseconds);

static bool has_begun; // The constructors of shared libraries have run.
static bool is_real;   // C code has started a thread or a timer, or this is a child process.
static int sleepers;   // the goroutines that sleep in C
static int64_t latest; // the monotonic time that C code has seen last; 0 until it reads the virtual clock
static int64_t wall_offset, mono_offset; // from the real clocks to the clocks of C, once is_real is set

// find returns the function of libc. dlsym alone may return the old version of a pthread_cond function.
static void *find(const char *name) {
#ifdef __GLIBC__
	void *newer = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
	if (newer) return newer;
#endif
	return dlsym(RTLD_NEXT, name);
}

#define REAL(name) ({ static __typeof__(name) *found; found ?: (found = find(#name)); })

static void use_real_time(void);

__attribute__((constructor)) static void begin(void) {
	has_begun = true;
	pthread_atfork(NULL, NULL, use_real_time);
}

static bool is_goroutine(void) { // whether this thread runs C code for a goroutine of the simulation
	static __thread uint64_t thread;
	return windtunnel_time.thread && windtunnel_time.thread == (thread ?: (thread = REAL(syscall)(SYS_gettid)));
}

static void note(uint64_t *flag) { // sets a flag of windtunnel_time, if the caller is such a goroutine
	if (is_goroutine() && !*flag) *flag = 1;
}

static int64_t nanoseconds_of(const struct timespec *t) {
	return t->tv_sec < INT64_MAX / SECOND / 2 ? t->tv_sec * SECOND + t->tv_nsec : INT64_MAX / 2;
}

static struct timespec timespec_of(int64_t t) { return (struct timespec){t / SECOND, t % SECOND}; }

// ---- Sleeping

// sleeps_in_go sleeps in virtual time if it can, and reports whether it has. Otherwise the caller sleeps in real time.
static bool sleeps_in_go(int64_t nanoseconds) {
	if (is_real || !is_goroutine()) {
		if (nanoseconds > 0) note(&windtunnel_time.waits_real_time);
		return false;
	}
	int error = errno;
	int64_t seen = latest;
	bool leads = seen > windtunnel_time.mono && seen <= windtunnel_time.mono + 2 * MILLISECOND; // C is ahead of Go
	sleepers++;
	windtunnelSleep(nanoseconds > 0 ? nanoseconds : 1); // A loop around a sleep of no time lets others run, too.
	sleepers--;
	if (leads && latest < seen + nanoseconds) latest = seen + nanoseconds; // The sleep must not seem shorter.
	errno = error;
	return true;
}

static bool is_valid(const struct timespec *t) { return t && t->tv_sec >= 0 && t->tv_nsec >= 0 && t->tv_nsec < SECOND; }

int nanosleep(const struct timespec *t, struct timespec *left) {
	return is_valid(t) && sleeps_in_go(nanoseconds_of(t)) ? 0 : REAL(nanosleep)(t, left);
}

int usleep(useconds_t microseconds) { return sleeps_in_go(microseconds * 1000LL) ? 0 : REAL(usleep)(microseconds); }

unsigned sleep(unsigned seconds) { return sleeps_in_go(seconds * SECOND) ? 0 : REAL(sleep)(seconds); }

static bool is_wall(clockid_t clock) {
	return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
}

static bool is_simulated(clockid_t clock) {
	return is_wall(clock) || clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_RAW ||
	       clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_BOOTTIME;
}

static int64_t time_in_go(clockid_t clock) { return is_wall(clock) ? windtunnel_time.wall : windtunnel_time.mono; }

static int64_t offset_of(clockid_t clock) { return !is_simulated(clock) ? 0 : is_wall(clock) ? wall_offset : mono_offset; }

static int64_t real_time(clockid_t clock) {
	struct timespec now;
	REAL(clock_gettime)(clock, &now);
	return nanoseconds_of(&now);
}

// clock_of guesses the clock of a deadline. A pthread_cond_t hides its clock, but the clocks are decades apart.
static clockid_t clock_of(const struct timespec *deadline) {
	return nanoseconds_of(deadline) > windtunnel_time.wall / 2 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
}

// on_real_clock converts a deadline for the kernel. It may use a buffer for the result.
static const struct timespec *on_real_clock(const struct timespec *deadline, struct timespec *buffer) {
	if (!is_valid(deadline) || !nanoseconds_of(deadline) || (is_real ? !latest : !is_goroutine())) return deadline;
	clockid_t clock = clock_of(deadline);
	int64_t at = nanoseconds_of(deadline) - (is_real ? offset_of(clock) : time_in_go(clock) - real_time(clock));
	*buffer = timespec_of(at > 0 ? at : 1);
	return buffer;
}

#define REAL_DEADLINE(deadline) on_real_clock(deadline, &(struct timespec){0})

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *t, struct timespec *left) {
	if (is_simulated(clock) && is_valid(t) &&
	    sleeps_in_go(nanoseconds_of(t) - (flags & TIMER_ABSTIME ? time_in_go(clock) : 0)))
		return 0;
	return REAL(clock_nanosleep)(clock, flags, flags & TIMER_ABSTIME && is_simulated(clock) ? REAL_DEADLINE(t) : t, left);
}

// A goroutine may sleep while it holds a mutex, as in SQLite's busy handler. Blocking on it would stop virtual time.
int pthread_mutex_lock(pthread_mutex_t *mutex) {
	while (sleepers > 0 && is_goroutine()) {
		int result = pthread_mutex_trylock(mutex);
		if (result != EBUSY) return result;
		windtunnelSleep(MILLISECOND);
	}
	return REAL(pthread_mutex_lock)(mutex);
}

// ---- Clocks

// Each reading takes a little time, so that a loop which waits for the clock ends. Go's clock catches up by sleeping.
int clock_gettime(clockid_t clock, struct timespec *result) {
	enum { READ_TIME = 100, MAX_LEAD = MILLISECOND };
	if (!is_simulated(clock) || !(is_real || is_goroutine())) return REAL(clock_gettime)(clock, result);
	if (is_real) {
		note(&windtunnel_time.reads_real_clock);
		if (latest) clock = is_wall(clock) ? CLOCK_REALTIME : CLOCK_MONOTONIC; // Only these two clocks have offsets.
		*result = timespec_of(real_time(clock) + offset_of(clock));
		return 0;
	}
	int64_t lead = latest + READ_TIME - windtunnel_time.mono;
	if (lead < 0 || lead > 2 * MAX_LEAD) lead = 0; // The clock of a bubble of synctest may be far behind.
	if (lead > MAX_LEAD && sleeps_in_go(lead)) lead = 0;
	latest = windtunnel_time.mono + lead;
	*result = timespec_of(time_in_go(clock) + lead);
	windtunnel_time.reads_clock |= is_wall(clock);
	return 0;
}

// The second parameter of gettimeofday has another type in each libc.
int get_time_of_day(struct timeval *result, int *zone) __asm__("gettimeofday");
int get_time_of_day(struct timeval *result, int *zone) {
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	if (result) *result = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
	if (zone) zone[0] = zone[1] = 0;
	return 0;
}

time_t time(time_t *result) {
	struct timespec now;
	clock_gettime(CLOCK_REALTIME, &now);
	if (result) *result = now.tv_sec;
	return now.tv_sec;
}

WEAK int timespec_get(struct timespec *result, int base) {
	if (base != TIME_UTC) return REAL(timespec_get)(result, base);
	return clock_gettime(CLOCK_REALTIME, result) ? 0 : base;
}

// ---- Threads and timers of the kernel

// use_real_time lets the clock continue at the real rate. If C code has not read it yet, it is the real clock.
static void use_real_time(void) {
	if (!is_real && latest) {
		int64_t lead = latest > windtunnel_time.mono ? latest - windtunnel_time.mono : 0;
		wall_offset = windtunnel_time.wall + lead - real_time(CLOCK_REALTIME);
		mono_offset = windtunnel_time.mono + lead - real_time(CLOCK_MONOTONIC);
	}
	is_real = true;
}

// IN_REAL_TIME switches to real time and calls libc. The threads that Go's runtime starts do not cause the switch.
#define IN_REAL_TIME(name, ...) \
	if (!has_begun || is_goroutine()) use_real_time(); \
	return REAL(name)(__VA_ARGS__)

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
	IN_REAL_TIME(pthread_create, thread, attributes, run, argument);
}

WEAK unsigned alarm(unsigned seconds) { IN_REAL_TIME(alarm, seconds); }

WEAK int timerfd_settime(int fd, int flags, const struct itimerspec *t, struct itimerspec *old) {
	IN_REAL_TIME(timerfd_settime, fd, flags,
	             t && flags & TFD_TIMER_ABSTIME ? &(struct itimerspec){t->it_interval, *REAL_DEADLINE(&t->it_value)} : t, old);
}

WEAK int setsockopt(int fd, int level, int name, const void *value, socklen_t size) {
	if (level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO) && is_goroutine()) use_real_time();
	return REAL(setsockopt)(fd, level, name, value, size);
}

// ---- Waits with a timeout

// after_wait lets the clock advance by a timeout that has expired, because the caller may measure it or wait again.
static long after_wait(long result, bool has_expired, int64_t timeout) {
	if (has_expired && timeout > 0) {
		note(&windtunnel_time.waits_real_time);
		sleeps_in_go(timeout);
	}
	return result;
}

static int64_t length_of(const struct timespec *timeout) { return is_valid(timeout) ? nanoseconds_of(timeout) : 0; }

// A wait for no descriptor is a sleep.
#define POLLING(name, is_sleep, nanoseconds, ...) \
	int64_t limit = nanoseconds; \
	if ((is_sleep) && limit > 0 && sleeps_in_go(limit)) return 0; \
	int ready = REAL(name)(__VA_ARGS__); \
	return after_wait(ready, !ready, limit)

int poll(struct pollfd *fds, nfds_t count, int timeout) { POLLING(poll, !count, timeout * MILLISECOND, fds, count, timeout); }

WEAK int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask) {
	POLLING(ppoll, !count, length_of(timeout), fds, count, timeout, mask);
}

// Code that is compiled with _FORTIFY_SOURCE calls these two.
WEAK int __poll_chk(struct pollfd *fds, nfds_t count, int timeout, size_t size) {
	if (count > size / sizeof *fds) __builtin_trap();
	return poll(fds, count, timeout);
}

WEAK int __ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask, size_t size) {
	if (count > size / sizeof *fds) __builtin_trap();
	return ppoll(fds, count, timeout, mask);
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
	int64_t limit = timeout ? nanoseconds_of(&(struct timespec){timeout->tv_sec, timeout->tv_usec * 1000}) : 0;
	if ((!count || !(reads || writes || errors)) && limit > 0 && sleeps_in_go(limit)) {
		*timeout = (struct timeval){0};
		return 0;
	}
	int ready = REAL(select)(count, reads, writes, errors, timeout);
	return after_wait(ready, !ready, limit);
}

WEAK int pselect(int count, fd_set *reads, fd_set *writes, fd_set *errors, const struct timespec *timeout,
                 const sigset_t *mask) {
	POLLING(pselect, !count, length_of(timeout), count, reads, writes, errors, timeout, mask);
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout) {
	POLLING(epoll_wait, false, timeout * MILLISECOND, fd, events, count, timeout);
}

WEAK int epoll_pwait(int fd, struct epoll_event *events, int count, int timeout, const sigset_t *mask) {
	POLLING(epoll_pwait, false, timeout * MILLISECOND, fd, events, count, timeout, mask);
}

WEAK int sigtimedwait(const sigset_t *signals, siginfo_t *info, const struct timespec *timeout) {
	int result = REAL(sigtimedwait)(signals, info, timeout);
	return after_wait(result, result < 0 && errno == EAGAIN, length_of(timeout));
}

// reach is like after_wait for a wait with an absolute deadline: if it has expired, the clock advances to the deadline.
static long reach(const struct timespec *deadline, long result, bool has_expired) {
	if (!has_expired || !is_valid(deadline)) return result;
	int64_t left = nanoseconds_of(deadline) - time_in_go(clock_of(deadline));
	return after_wait(result, true, left > 0 ? left : 1);
}

#define DEADLINE const struct timespec *deadline
#define TIMED(name, expired, ...) \
	long result = REAL(name)(__VA_ARGS__, REAL_DEADLINE(deadline)); \
	return reach(deadline, result, expired)
#define RETURNS_ERROR(name, ...) TIMED(name, result == ETIMEDOUT, __VA_ARGS__)
#define SETS_ERRNO(name, ...) TIMED(name, result < 0 && errno == ETIMEDOUT, __VA_ARGS__)

int pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, DEADLINE) { RETURNS_ERROR(pthread_cond_timedwait, c, m); }
int pthread_mutex_timedlock(pthread_mutex_t *m, DEADLINE) { RETURNS_ERROR(pthread_mutex_timedlock, m); }
WEAK int pthread_rwlock_timedrdlock(pthread_rwlock_t *l, DEADLINE) { RETURNS_ERROR(pthread_rwlock_timedrdlock, l); }
WEAK int pthread_rwlock_timedwrlock(pthread_rwlock_t *l, DEADLINE) { RETURNS_ERROR(pthread_rwlock_timedwrlock, l); }
WEAK int pthread_timedjoin_np(pthread_t t, void **value, DEADLINE) { RETURNS_ERROR(pthread_timedjoin_np, t, value); }
int sem_timedwait(sem_t *s, DEADLINE) { SETS_ERRNO(sem_timedwait, s); }

#if defined __GLIBC__ && __GLIBC_MINOR__ >= 30
int pthread_cond_clockwait(pthread_cond_t *c, pthread_mutex_t *m, clockid_t clock, DEADLINE) {
	RETURNS_ERROR(pthread_cond_clockwait, c, m, clock);
}

WEAK int pthread_mutex_clocklock(pthread_mutex_t *m, clockid_t clock, DEADLINE) {
	RETURNS_ERROR(pthread_mutex_clocklock, m, clock);
}

WEAK int pthread_rwlock_clockrdlock(pthread_rwlock_t *l, clockid_t clock, DEADLINE) {
	RETURNS_ERROR(pthread_rwlock_clockrdlock, l, clock);
}

WEAK int pthread_rwlock_clockwrlock(pthread_rwlock_t *l, clockid_t clock, DEADLINE) {
	RETURNS_ERROR(pthread_rwlock_clockwrlock, l, clock);
}

WEAK int sem_clockwait(sem_t *s, clockid_t clock, DEADLINE) { SETS_ERRNO(sem_clockwait, s, clock); }
#endif

#if !defined __GLIBC__ || __GLIBC_MINOR__ >= 34 // Before that, these are in a library that may not be linked.
WEAK ssize_t mq_timedreceive(mqd_t queue, char *data, size_t size, unsigned *priority, DEADLINE) {
	SETS_ERRNO(mq_timedreceive, queue, data, size, priority);
}

WEAK int mq_timedsend(mqd_t queue, const char *data, size_t size, unsigned priority, DEADLINE) {
	SETS_ERRNO(mq_timedsend, queue, data, size, priority);
}
#endif

// The threads of C11 do not call the functions above by their names.
#if __has_include(<threads.h>)
WEAK int thrd_create(thrd_t *thread, thrd_start_t run, void *argument) { IN_REAL_TIME(thrd_create, thread, run, argument); }
WEAK int thrd_sleep(const struct timespec *t, struct timespec *left) { return !nanosleep(t, left) ? 0 : errno == EINTR ? -1 : -2; }
WEAK int cnd_timedwait(cnd_t *c, mtx_t *m, DEADLINE) { TIMED(cnd_timedwait, result == thrd_timedout, c, m); }
WEAK int mtx_timedlock(mtx_t *m, DEADLINE) { TIMED(mtx_timedlock, result == thrd_timedout, m); }
#endif

// The libraries of C++ and Rust read the clock and wait for futexes by this function.
WEAK long syscall(long number, ...) {
	enum { WAIT = 0, WAIT_UNTIL = 9, OPERATION = 0x7f };
	long a[6];
	va_list arguments;
	va_start(arguments, number);
	for (int i = 0; i < 6; i++) a[i] = va_arg(arguments, long);
	va_end(arguments);
	if (number == SYS_clock_gettime && a[1] && windtunnel_time.wall) return clock_gettime(a[0], (struct timespec *)a[1]);
	int operation = number == SYS_futex ? a[1] & OPERATION : -1;
	const struct timespec *t = (const struct timespec *)a[3];
	long result = REAL(syscall)(number, a[0], a[1], a[2], operation == WAIT_UNTIL ? REAL_DEADLINE(t) : t, a[4], a[5]);
	if (result >= 0 || errno != ETIMEDOUT) return result;
	return operation == WAIT ? after_wait(result, true, length_of(t)) : reach(t, result, operation == WAIT_UNTIL);
}
