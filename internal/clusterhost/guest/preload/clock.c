// Clocks, sleeps and timers, on virtual time.
#include "world.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/timerfd.h>

// Each reading of a clock takes TICK ns, so that a loop that waits for the clock ends.
enum { TICK = 100 };

int64_t after(int64_t duration) { return duration >= NEVER - world->now ? NEVER : world->now + duration; }

static struct timespec timespec_of(int64_t ns) { return (struct timespec){ns / SECOND, ns % SECOND}; }
static struct timeval timeval_of(int64_t ns) { return (struct timeval){ns / SECOND, ns % SECOND / 1000}; }

static int64_t duration_of(const struct timeval *t) {
	return nanoseconds(&(struct timespec){t->tv_sec, t->tv_usec * 1000});
}

static int64_t skew_of(clockid_t clock) {
	return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? world->skew : 0;
}

static int64_t read_clock(clockid_t clock) {
	attach();
	world->now += TICK;
	return world->now + skew_of(clock);
}

int clock_gettime(clockid_t clock, struct timespec *t) {
	*t = timespec_of(read_clock(clock));
	return 0;
}

int gettimeofday(struct timeval *t, void *zone) {
	*t = timeval_of(read_clock(CLOCK_REALTIME));
	if (zone) memset(zone, 0, sizeof(struct timezone));
	return 0;
}

time_t time(time_t *t) {
	time_t now = read_clock(CLOCK_REALTIME) / SECOND;
	if (t) *t = now;
	return now;
}

// Computing takes no time.
int getrusage(__rusage_who_t who, struct rusage *usage) {
	(void)who;
	memset(usage, 0, sizeof *usage);
	return 0;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *t, struct timespec *left) {
	if (!self) return REAL(clock_nanosleep)(clock, flags, t, left);
	int64_t end = flags & TIMER_ABSTIME ? nanoseconds(t) - skew_of(clock) : after(nanoseconds(t));
	while (world->now < end) {
		if (!park(end, NULL)) continue;
		if (left) *left = timespec_of(end > world->now ? end - world->now : 0);
		return EINTR;
	}
	return 0;
}

int nanosleep(const struct timespec *t, struct timespec *left) {
	int error = clock_nanosleep(CLOCK_MONOTONIC, 0, t, left);
	return error ? fail(error) : 0;
}

int usleep(useconds_t us) {
	struct timespec t = timespec_of(us * 1000LL);
	return nanosleep(&t, NULL);
}

unsigned sleep(unsigned seconds) {
	struct timespec t = {seconds, 0};
	return nanosleep(&t, &t) ? t.tv_sec + 1 : 0;
}

int setitimer(__itimer_which_t which, const struct itimerval *timer, struct itimerval *old) {
	if (!self) return syscall(SYS_setitimer, which, timer, old);
	if (which != ITIMER_REAL) return fail(EINVAL);
	int64_t left = process->alarm == NEVER || process->alarm < world->now ? 0 : process->alarm - world->now;
	struct itimerval before = {timeval_of(process->alarm_interval), timeval_of(left)};
	int64_t first = duration_of(&timer->it_value);
	process->alarm = first ? after(first) : NEVER;
	process->alarm_interval = duration_of(&timer->it_interval);
	if (old) *old = before;
	return 0;
}

unsigned alarm(unsigned seconds) {
	struct itimerval old = {0};
	setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {seconds, 0}}, &old);
	return old.it_value.tv_sec + (old.it_value.tv_usec > 0);
}

// The kernel's other timers would fire in real time.
int timerfd_create(clockid_t clock, int flags) {
	(void)clock, (void)flags;
	return fail(ENOSYS);
}

int timer_create(clockid_t clock, struct sigevent *event, timer_t *timer) {
	(void)clock, (void)event, (void)timer;
	return fail(ENOSYS);
}
