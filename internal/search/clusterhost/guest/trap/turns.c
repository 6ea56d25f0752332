// Turns. One task (a thread or process) runs at a time. Where it would wait, it publishes its deadline, and sleeps
// until its next turn.
#include "trap.h"

#include <linux/futex.h>
#include <sys/wait.h>

struct task *process;
THREAD_LOCAL struct task *self;

// new_task returns a task that is ready for its first turn, or NULL if there are too many.
// world is the memory that the guest shares with the host.
struct task *new_task(void) {
	int i = 0;
	while (i < MAX_TASKS && world->tasks[i].state != TASK_UNUSED) i++;
	if (i == MAX_TASKS) {
		refuse_call(EAGAIN, "more threads and processes than", MAX_TASKS, -1);
		return NULL;
	}
	if (i == world->used_tasks) world->used_tasks++;
	world->tasks[i] = (struct task){
		.state = READY, .id = ++world->last_id, .parent = process->id, .group = process->group, .alarm = NEVER,
	};
	return &world->tasks[i];
}

void await_turn(void) {
	while (!__atomic_load_n(&self->turn, __ATOMIC_ACQUIRE)) KERNEL(futex, &self->turn, FUTEX_WAIT, 0);
}

// successor returns a thread of this process that gets the next turn without the host, or NULL. The host must know
// which process runs, to see it exit. The host also gets a turn now and then, so that other processes do not starve.
static struct task *successor(void) {
	enum { MAX_HANDOVERS = 64 };
	static unsigned handovers;
	// The host is needed if this task asks it whether a database commit or a system call is delayed.
	if (self->commits_for || self->delayed_call || ++handovers % MAX_HANDOVERS == 0) return NULL;
	uint64_t from = world->running;
	if (world->order) { // The order is random, as in the host's Machine.nextReady; 0 means round robin.
		world->order = world->order * LCG_FACTOR + LCG_INCREMENT;
		from = world->order >> 33;
	}
	for (int step = 1; step <= world->used_tasks; step++) {
		struct task *t = &world->tasks[(from + step) % world->used_tasks];
		if (t->state == READY && t->pid == self->pid) return t;
	}
	return NULL;
}

// wake_waiters makes the tasks that wait for object ready: in all processes if everywhere is set, or else in this one.
static void wake_waiters(uint64_t object, bool everywhere) {
	EACH_TASK(t) {
		if (t->waits_for == object && (everywhere || t->pid == self->pid)) t->state = READY;
	}
}

void wake_descriptors(bool everywhere) { wake_waiters(AWAITS_DESCRIPTORS, everywhere); }

// note_exit wakes the tasks that wait for a child process, after that child has exited.
static void note_exit(void) {
	KERNEL(waitid, P_PID, self->ended_child, &(siginfo_t){0}, WEXITED | WNOWAIT, 0); // SIGCHLD is sent by then.
	self->ended_child = 0;
	mark_signaled(self, true);
	wake_waiters(AWAITS_CHILDREN, false);
	wake_descriptors(true); // The pipes of the process are closed.
}

unsigned locks_in_a_row; // locks of mutexes since the latest system call
static unsigned calls_in_turn, yields_in_a_row;

// park ends this task's turn, and returns at its next turn: at the deadline, or earlier if object is woken.
void park(int64_t deadline, uint64_t object) {
	enum { FNV_PRIME = 16777619 };
	world->trace = (world->trace ^ (world->trace >> 32) ^ self->id ^ ((uint64_t)world->now << 24)) * FNV_PRIME;
	calls_in_turn = 0;
	self->deadline = deadline;
	self->waits_for = object;
	self->state = WAITING;
	struct task *next = successor();
	__atomic_store_n(&self->turn, 0, __ATOMIC_RELEASE);
	if (next) {
		world->running = next - world->tasks;
		__atomic_store_n(&next->turn, 1, __ATOMIC_RELEASE);
		KERNEL(futex, &next->turn, FUTEX_WAKE, 1);
	} else if (KERNEL(write, OWN(TURN_FD), "", 1) != 1) {
		KERNEL(kill, 0, SIGKILL); // The host is gone.
	}
	await_turn();
	if (self->ended_child) note_exit();
	if (self->alarm <= world->now) fire_timers();
	if (self->signaled_by_host) {
		self->signaled_by_host = false;
		mark_signaled(self, true);
	}
}

// yield lets time pass, so that a loop that waits for another task ends: 1 µs at first, and at most 1 ms.
void yield(void) {
	unsigned doublings = yields_in_a_row++ / 16;
	park(after(1000 << (doublings < 10 ? doublings : 10)), AWAITS_NOTHING);
}

// note_call makes a task yield if it keeps making system calls without ever waiting.
void note_call(long number) {
	enum { MAX_CALLS_IN_TURN = 100000 };
	if (number != SYS_sched_yield) yields_in_a_row = 0;
	if (number != SYS_times) clock_reads = 0;
	locks_in_a_row = 0;
	// A task that makes system calls does not spin; see spins.c.
	has_spin_sample = false;
	if (++calls_in_turn > MAX_CALLS_IN_TURN) park(after(SECOND / 100), AWAITS_NOTHING);
}
