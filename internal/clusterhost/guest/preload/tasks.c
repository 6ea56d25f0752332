// Turns. One task runs at a time. Where it would wait, it tells the host until when, and sleeps until its next turn.
#include "world.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/wait.h>

struct world *world;
struct task *process;
__thread struct task *self;
int exiting_thread;

// die_with_host makes the kernel kill all processes of the guest when the host's end of the lifeline is closed.
static void die_with_host(int group) {
	fcntl(LIFELINE_FD, F_SETOWN, -group);
	fcntl(LIFELINE_FD, F_SETSIG, SIGKILL);
	fcntl(LIFELINE_FD, F_SETFL, O_ASYNC);
}

// attach maps the world. An allocator may read the clock before constructors run, so callers cannot rely on this one.
__attribute__((constructor)) void attach(void) {
	if (world) return;
	void *mapped = (void *)syscall(SYS_mmap, NULL, sizeof *world, PROT_READ | PROT_WRITE, MAP_SHARED, WORLD_FD, 0L);
	if (mapped == MAP_FAILED) _exit(125);
	world = mapped;
	int pid = syscall(SYS_getpid);
	if (world->tasks[0].pid == 0) {
		world->tasks[0].pid = pid;
		die_with_host(pid);
	}
	for (int i = 0; i < world->used_tasks; i++) {
		struct task *t = &world->tasks[i];
		if (t->state != FREE && !t->is_thread && t->pid == pid) process = self = t;
	}
}

// new_task returns a task that is ready for its first turn, or NULL if there are too many.
struct task *new_task(void) {
	int i = 0;
	while (i < MAX_TASKS && world->tasks[i].state != FREE) i++;
	if (i == MAX_TASKS) return NULL;
	if (i == world->used_tasks) world->used_tasks++;
	world->tasks[i] = (struct task){.state = READY, .id = ++world->last_id, .parent = process->id, .alarm = NEVER};
	return &world->tasks[i];
}

void block_signals(sigset_t *before) {
	sigset_t all;
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, before);
}

void await_turn(void) {
	while (!__atomic_load_n(&self->turn, __ATOMIC_ACQUIRE)) syscall(SYS_futex, &self->turn, FUTEX_WAIT, 0, NULL);
	while (exiting_thread && syscall(SYS_tgkill, self->pid, exiting_thread, 0) == 0) sched_yield();
	exiting_thread = 0;
}

// wake_mutex_waiters readies the other threads whose mutex was released in this turn.
static void wake_mutex_waiters(void) {
	for (int i = 0; i < world->used_tasks; i++) {
		struct task *t = &world->tasks[i];
		if (t == self || t->state != WAITING || !t->waits_for_mutex || t->pid != self->pid) continue;
		pthread_mutex_t *mutex = (pthread_mutex_t *)(uintptr_t)t->object;
		if (pthread_mutex_trylock(mutex) == 0) {
			pthread_mutex_unlock(mutex);
			t->state = READY;
		}
	}
}

// end_turn hands control to the host. The caller has blocked all signals.
void end_turn(void) {
	wake_mutex_waiters();
	__atomic_store_n(&self->turn, 0, __ATOMIC_RELEASE);
	if (syscall(SYS_write, TURN_FD, "", 1) != 1) syscall(SYS_kill, 0, SIGKILL); // the host is gone
}

// run_handlers delivers the signals that are due under a mask, and reports whether a handler has run.
static bool run_handlers(const sigset_t *mask) {
	if (self->ended_child) { // when this returns, the kernel has sent SIGCHLD
		siginfo_t ignored;
		syscall(SYS_waitid, P_PID, self->ended_child, &ignored, WEXITED | WNOWAIT, NULL);
		self->ended_child = 0;
		self->signaled = true;
	}
	if (self->alarm <= world->now) {
		self->alarm = self->alarm_interval ? after(self->alarm_interval) : NEVER;
		syscall(SYS_kill, self->pid, SIGALRM);
		self->signaled = true;
	}
	if (!self->signaled) return false;
	self->signaled = false;
	return syscall(SYS_ppoll, NULL, 0, &(struct timespec){0}, mask, _NSIG / 8) < 0;
}

// park waits until a deadline, or until the object may have changed. It reports whether a signal handler has run.
// Signals are blocked meanwhile, so handlers run only in the task's turn.
bool park(int64_t deadline, const void *object) {
	int error = errno;
	sigset_t before;
	block_signals(&before);
	self->deadline = deadline;
	self->object = (uintptr_t)object;
	self->state = WAITING;
	end_turn();
	await_turn();
	self->waits_for_mutex = false;
	bool interrupted = run_handlers(&before);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	errno = error;
	return interrupted;
}

// wake readies the tasks that wait for an object; with NULL, those that wait for descriptors.
void wake(const void *object) {
	for (int i = 0; self && i < world->used_tasks; i++) {
		struct task *t = &world->tasks[i];
		if (t->state == WAITING && t->object == (uintptr_t)object) t->state = READY;
	}
}
