// Package sleeps has C code that sleeps, waits and reads the clock.
package sleeps

/*
#include <poll.h>
#include <pthread.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;

static long long now(void) {
	struct timeval t;
	gettimeofday(&t, NULL);
	return t.tv_sec * 1000000LL + t.tv_usec;
}

static void sleep_with_mutex(void) {
	pthread_mutex_lock(&mutex);
	sleep(600), usleep(1000), poll(NULL, 0, 2), nanosleep(&(struct timespec){0, 3000000}, NULL);
	pthread_mutex_unlock(&mutex);
}

static void spin(int microseconds) {
	for (long long end = now() + microseconds; now() < end;) continue;
}

static void await(int microseconds) {
	long long end = now() + microseconds;
	pthread_mutex_lock(&mutex);
	pthread_cond_timedwait(&condition, &mutex, &(struct timespec){end / 1000000, end % 1000000 * 1000});
	pthread_mutex_unlock(&mutex);
}
*/
import "C"

import "time"

const nap = 10*time.Minute + 6*time.Millisecond

func now() time.Time        { return time.UnixMicro(int64(C.now())) }
func sleepWithMutex()       { C.sleep_with_mutex() }
func spin(d time.Duration)  { C.spin(C.int(d.Microseconds())) }
func await(d time.Duration) { C.await(C.int(d.Microseconds())) }
