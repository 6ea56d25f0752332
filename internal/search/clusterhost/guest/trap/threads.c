// The start and the end of a guest's threads. They are real threads, but have IDs that are the same in each run. They
// take turns: only one runs at a time. self is the task of the calling thread, and process the task of the main thread.
// KERNEL makes a real system call, and c->a has the arguments of the call that was caught from the guest.
#include "calls.h"

#include <linux/futex.h>
#include <sched.h>

// The kernel would clear this word (CLONE_CHILD_CLEARTID) only after the exiting thread has let the next thread run,
// which is not deterministic. So the library clears it.
THREAD_LOCAL int *cleared_at_exit;

// start_thread carries out the clone system call c for the new task t. It returns the real ID of the new thread.
long start_thread(struct call *c, struct task *t) {
	enum { ID_FLAGS = CLONE_PARENT_SETTID | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID };
	long flags = c->a[0];
	int *child_id = (int *)c->a[3];
	if (!(flags & CLONE_SETTLS)) return refuse_call(EINVAL, "a thread without thread-local storage", -1, -1);
	t->pid = self->pid;
	t->is_thread = true;
	if (flags & CLONE_CHILD_SETTID) *child_id = t->id;
	struct thread_start start = {t, flags & CLONE_CHILD_CLEARTID ? child_id : NULL};
	t->tid = clone_thread(c, flags & ~ID_FLAGS, start);
	return t->tid;
}

// begin_thread is the first thing that a new thread runs. It returns when the thread gets its first turn.
void begin_thread(const struct thread_start *start) {
	self = start->task;
	cleared_at_exit = start->cleared_at_exit;
	catch_calls();
	await_turn();
}

static bool has_other_threads(void) {
	EACH_TASK(t) {
		if (t->pid == self->pid && t != self) return true;
	}
	return false;
}

_Noreturn void end_thread(int code) {
	if (cleared_at_exit) {
		*cleared_at_exit = 0;
		wake_futex((uint64_t)cleared_at_exit, false, INT_MAX, FUTEX_BITSET_MATCH_ANY);
		wake_futex((uint64_t)cleared_at_exit, true, INT_MAX, FUTEX_BITSET_MATCH_ANY);
	}
	if (self == process) { // The main thread has the timers and children of the process, so it ends last.
		while (has_other_threads()) park(NEVER, AWAITS_CHILDREN);
		KERNEL(exit_group, code);
	}
	if (process->waits_for == AWAITS_CHILDREN) process->state = READY;
	self->state = TASK_UNUSED;
	end_turn_and_exit();
}
