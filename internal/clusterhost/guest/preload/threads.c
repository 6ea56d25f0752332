// Threads, and what they wait for: mutexes, conditions and semaphores.
#include "world.h"

#include <sched.h>
#include <semaphore.h>

// This must not use REAL: an allocator locks mutexes, and dlsym allocates.
int pthread_mutex_lock(pthread_mutex_t *mutex) {
	int error;
	while ((error = pthread_mutex_trylock(mutex)) == EBUSY) {
		if (self) {
			self->waits_for_mutex = true;
			park(NEVER, mutex);
		} else {
			sched_yield();
		}
	}
	return error;
}

static int await_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t deadline) {
	pthread_mutex_unlock(mutex);
	if (world->now < deadline) park(deadline, condition);
	pthread_mutex_lock(mutex);
	return world->now >= deadline ? ETIMEDOUT : 0;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
	return self ? await_condition(condition, mutex, NEVER) : REAL(pthread_cond_wait)(condition, mutex);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *t) {
	if (!self) return REAL(pthread_cond_timedwait)(condition, mutex, t);
	return await_condition(condition, mutex, nanoseconds(t) == NEVER ? NEVER : nanoseconds(t) - world->skew);
}

int pthread_cond_broadcast(pthread_cond_t *condition) {
	if (!self) return REAL(pthread_cond_broadcast)(condition);
	wake(condition);
	return 0;
}

// POSIX allows spurious wake-ups.
int pthread_cond_signal(pthread_cond_t *condition) { return pthread_cond_broadcast(condition); }

int sem_wait(sem_t *semaphore) {
	if (!self) return REAL(sem_wait)(semaphore);
	while (sem_trywait(semaphore) < 0)
		if (park(NEVER, semaphore)) return fail(EINTR);
	return 0;
}

int sem_post(sem_t *semaphore) {
	wake(semaphore);
	return REAL(sem_post)(semaphore);
}

// The threads of this process, by the index of their task.
static struct thread {
	struct task *task; // NULL: it has ended
	pthread_t handle;
	void *(*function)(void *);
	void *argument;
	sigset_t mask;
} threads[MAX_TASKS];

static void end_thread(void *argument) {
	struct thread *thread = argument;
	block_signals(NULL);
	thread->task = NULL;
	wake(thread);
	exiting_thread = syscall(SYS_gettid);
	self->state = FREE;
	end_turn();
	self = NULL;
}

static void *run_thread(void *argument) {
	struct thread *thread = argument;
	void *result;
	self = thread->task;
	await_turn();
	pthread_sigmask(SIG_SETMASK, &thread->mask, NULL);
	pthread_cleanup_push(end_thread, thread); // also for pthread_exit
	result = thread->function(thread->argument);
	pthread_cleanup_pop(1);
	return result;
}

int pthread_create(pthread_t *handle, const pthread_attr_t *attributes, void *(*function)(void *), void *argument) {
	attach();
	if (!self) return REAL(pthread_create)(handle, attributes, function, argument);
	struct task *t = new_task();
	if (!t) return EAGAIN;
	t->pid = self->pid;
	t->is_thread = true;
	struct thread *thread = &threads[t - world->tasks];
	*thread = (struct thread){.task = t, .function = function, .argument = argument};
	block_signals(&thread->mask);
	int error = REAL(pthread_create)(handle, attributes, run_thread, thread);
	pthread_sigmask(SIG_SETMASK, &thread->mask, NULL);
	if (error) {
		t->state = FREE;
		thread->task = NULL;
		return error;
	}
	thread->handle = *handle;
	return 0;
}

int pthread_join(pthread_t handle, void **result) {
	for (int i = 0; self && i < world->used_tasks; i++)
		while (threads[i].task && pthread_equal(threads[i].handle, handle)) park(NEVER, &threads[i]);
	return REAL(pthread_join)(handle, result);
}
