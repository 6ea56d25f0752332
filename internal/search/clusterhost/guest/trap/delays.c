// Computing takes no virtual time, so nothing would happen between two system calls of a task (a thread or process of
// the guest). Therefore the search may delay a task before a call. The task asks the host, which responds by setting
// the task's deadline. self is the current task, and world is the memory that the guest shares with the host.
#include "trap.h"

#include <dlfcn.h>
#include <pthread.h>

struct socket *served; // the accepted connection from which this process has read last

// ask_host yields to the host, and then sleeps until the deadline that the host has set.
static void ask_host(void) {
	park(NEVER, AWAITS_NOTHING);
	for (int64_t end = self->deadline; world->now < end;) park(end, AWAITS_NOTHING);
}

// await_commit is called before each write to the log of PostgreSQL, after which a commit becomes visible. It lets
// the host delay the commit of the served connection, if the host has asked for that.
void await_commit(void) {
	if (!served || !served->reports_commit) return;
	served->reports_commit = false;
	self->commits_for = served - world->network.sockets + 1; // 1 plus the slot of the connection
	ask_host();
}

// has_company reports whether the guest has another task.
static bool has_company(void) {
	EACH_TASK(t) {
		if (t != self) return true;
	}
	return false;
}

// await_delay is called before each system call.
void await_delay(enum call_class class) {
	if (!class || class != world->delayed_calls || !has_company()) return;
	self->delayed_call = true;
	ask_host();
}

// A mutex that is free needs no system call, but a delay before it shows what happens between two critical sections. A
// thread that locks repeatedly without any system call may be polling for the work of another thread, as InnoDB does.
EXPORTED int pthread_mutex_lock(pthread_mutex_t *mutex) {
	enum { MAX_LOCKS_IN_A_ROW = 50000 };
	static int (*lock)(pthread_mutex_t *);
	if (!lock) lock = dlsym(RTLD_NEXT, "pthread_mutex_lock");
	if (self && world->delayed_calls == LOCK_OPERATIONS) make_caught_call(SYS_lock_mutex);
	if (self && ++locks_in_a_row > MAX_LOCKS_IN_A_ROW) make_caught_call(SYS_sched_yield);
	return lock(mutex);
}
