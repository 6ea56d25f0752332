// Added to package msan by windtunnel: the functions of libc that concern time. Shared libraries call these, too.
//
// A goroutine that sleeps in C lets the others run, as in time.Sleep, and reads their clock. The scheduler does not
// know the threads that C code starts, so from the first one on, all C code has real time. A wait for a descriptor, a
// condition or a semaphore is always real. The run notes it if such a wait expires.

//go:build !msan

#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define MILLISECOND 1000000LL

struct shared_time { // see seededTimeOfC
	uint64_t thread;
	int64_t wall, mono;
	uint64_t reads_clock, reads_real_clock, waits_real_time;
} windtunnel_time;

void windtunnelSleep(long long nanoseconds);

static bool has_begun; // The constructors of shared libraries have run.
static bool is_real;   // C code has started a thread, or this is a child process.
static int sleepers;   // the goroutines that sleep in C

// find returns the function of libc. dlsym alone may return the old form of conditions.
static void *find(const char *name) {
#ifdef __GLIBC__
	void *newer = dlvsym(RTLD_NEXT, name, "GLIBC_2.3.2");
	if (newer) return newer;
#endif
	return dlsym(RTLD_NEXT, name);
}

#define REAL(name) ({ static __typeof__(name) *found; found ?: (found = find(#name)); })

static void use_real_time(void) { is_real = true; }

__attribute__((constructor)) static void begin(void) {
	has_begun = true;
	pthread_atfork(NULL, NULL, use_real_time);
}

static bool is_goroutine(void) {
	static __thread uint64_t thread;
	return windtunnel_time.thread && windtunnel_time.thread == (thread ?: (thread = syscall(SYS_gettid)));
}

static void note(uint64_t *flag) {
	if (is_goroutine() && !*flag) *flag = 1;
}

static int64_t nanoseconds_of(const struct timespec *t) {
	return t->tv_sec < INT64_MAX / SECOND / 2 ? t->tv_sec * SECOND + t->tv_nsec : INT64_MAX / 2;
}

static struct timespec timespec_of(int64_t t) { return (struct timespec){t / SECOND, t % SECOND}; }

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
	if (!has_begun || is_goroutine()) use_real_time(); // The runtime starts its own threads outside of a call of C.
	return REAL(pthread_create)(thread, attributes, run, argument);
}

// ---- Sleeping

// sleeps_in_go reports whether it has slept. Otherwise the caller sleeps in real time.
static bool sleeps_in_go(int64_t nanoseconds) {
	if (is_real || !is_goroutine()) {
		if (nanoseconds > 0) note(&windtunnel_time.waits_real_time);
		return false;
	}
	int error = errno;
	sleepers++;
	windtunnelSleep(nanoseconds > 0 ? nanoseconds : 1); // A loop around a sleep of no time lets others run, too.
	sleepers--;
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

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *t, struct timespec *left) {
	if (is_simulated(clock) && is_valid(t) &&
	    sleeps_in_go(nanoseconds_of(t) - (flags & TIMER_ABSTIME ? time_in_go(clock) : 0)))
		return 0;
	return REAL(clock_nanosleep)(clock, flags, t, left);
}

// A goroutine may sleep with a mutex, as in the busy handler of SQLite. To block on that would stop virtual time.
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
	static int64_t latest; // the monotonic time of the previous reading
	if (is_real && is_simulated(clock)) note(&windtunnel_time.reads_real_clock);
	if (is_real || !is_simulated(clock) || !is_goroutine()) return REAL(clock_gettime)(clock, result);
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

// ---- Waits with a timeout

static int noting_expiry(int result, bool has_expired) {
	if (has_expired) note(&windtunnel_time.waits_real_time);
	return result;
}

int poll(struct pollfd *descriptors, nfds_t count, int timeout) {
	if (!count && timeout > 0 && sleeps_in_go(timeout * MILLISECOND)) return 0;
	int ready = REAL(poll)(descriptors, count, timeout);
	return noting_expiry(ready, !ready && timeout > 0);
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
	int64_t limit = timeout ? nanoseconds_of(&(struct timespec){timeout->tv_sec, timeout->tv_usec * 1000}) : 0;
	if ((!count || !(reads || writes || errors)) && limit > 0 && sleeps_in_go(limit)) {
		*timeout = (struct timeval){0};
		return 0;
	}
	int ready = REAL(select)(count, reads, writes, errors, timeout);
	return noting_expiry(ready, !ready && limit > 0);
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout) {
	int ready = REAL(epoll_wait)(fd, events, count, timeout);
	return noting_expiry(ready, !ready && timeout > 0);
}

// on_real_clock converts a deadline of a virtual clock. A condition does not tell its clock, but the two clocks are
// decades apart.
static struct timespec on_real_clock(const struct timespec *deadline) {
	if (is_real || !is_goroutine() || !is_valid(deadline)) return *deadline;
	clockid_t clock = nanoseconds_of(deadline) > windtunnel_time.wall / 2 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
	int64_t left = nanoseconds_of(deadline) - time_in_go(clock);
	struct timespec now;
	REAL(clock_gettime)(clock, &now);
	return timespec_of(nanoseconds_of(&now) + (left > 0 ? left : 0));
}

// reach lets the virtual clock reach a deadline that has expired, because the caller may read the clock and wait again.
static int reach(const struct timespec *deadline, int result, bool has_expired) {
	if (!has_expired) return result;
	note(&windtunnel_time.waits_real_time);
	int64_t at = nanoseconds_of(deadline);
	sleeps_in_go(at - time_in_go(at > windtunnel_time.wall / 2 ? CLOCK_REALTIME : CLOCK_MONOTONIC));
	return result;
}

#define TIMED(name, expired, ...) \
	struct timespec real = on_real_clock(deadline); \
	int result = REAL(name)(__VA_ARGS__, &real); \
	return reach(deadline, result, expired)

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
	TIMED(pthread_cond_timedwait, result == ETIMEDOUT, condition, mutex);
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *deadline) {
	TIMED(pthread_mutex_timedlock, result == ETIMEDOUT, mutex);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
	TIMED(sem_timedwait, result && errno == ETIMEDOUT, semaphore);
}

#if defined __GLIBC__ && __GLIBC_MINOR__ >= 30
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *deadline) {
	TIMED(pthread_cond_clockwait, result == ETIMEDOUT, condition, mutex, clock);
}
#endif
