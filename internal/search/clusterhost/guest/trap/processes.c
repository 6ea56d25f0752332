// System calls for processes: fork, wait, kill and process groups. A guest's processes are real, but it sees simulated
// IDs and groups, and can signal only its own processes. In reality, all processes stay in the group of the first
// process, by which the host kills them.
//
// Here a task is a thread of the guest, the variable process is the task of the current process's main thread, and c->a
// has the arguments of the system call. world is the memory that the guest shares with the host, and KERNEL makes a
// real system call. One task runs at a time: park ends its turn, and await_turn waits for its next turn.
#include "calls.h"

#include <poll.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define EACH_CHILD(child) \
	for (struct child *child = world->children; child < world->children + world->used_children; child++)

static struct task *find_process(int32_t id) {
	EACH_TASK(t) {
		if (t->id == id && !t->is_thread) return t;
	}
	return NULL;
}

// visible_id returns the ID that the guest has for a real process. The host appears as init.
int32_t visible_id(int32_t pid) {
	EACH_CHILD(child) {
		if (child->id && child->pid == pid) return child->id;
	}
	EACH_TASK(t) {
		if (t->pid == pid && !t->is_thread) return t->id;
	}
	return 1;
}

// new_child returns a free entry, or the entry of an orphan, for which nobody can wait.
static struct child *new_child(void) {
	EACH_CHILD(child) {
		if (!child->id || !find_process(child->parent)) return child;
	}
	return world->used_children < MAX_TASKS ? &world->children[world->used_children++] : NULL;
}

// start_process treats vfork as fork. So posix_spawn does not learn that execve has failed: the child exits with 127.
static long start_process(struct call *c, struct task *t) {
	enum { KNOWN = CSIGNAL | CLONE_VM | CLONE_VFORK | CLONE_PARENT_SETTID | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID };
	long flags = c->a[0];
	if (flags & ~KNOWN || (flags & CLONE_VM && !(flags & CLONE_VFORK)))
		return refuse_call(EINVAL, "clone with flags", flags, -1);
	struct child *child = new_child();
	if (!child) return -EAGAIN;
	long pid = KERNEL(clone, SIGCHLD);
	if (pid > 0) {
		t->pid = t->tid = pid;
		*child = (struct child){pid, t->id, process->id, t->group};
	}
	if (pid) return pid;
	process = self = t;
	catch_calls();
	await_turn();
	start_timers();
	if (flags & CLONE_CHILD_SETTID) *(int *)c->a[3] = t->id;
	cleared_at_exit = flags & CLONE_CHILD_CLEARTID ? (int *)c->a[3] : NULL;
	if (c->a[1]) set_stack(c, c->a[1]);
	return 0;
}

long start_task(struct call *c) {
	struct task *t = new_task();
	if (!t) return -EAGAIN;
	long result = c->a[0] & CLONE_THREAD ? start_thread(c, t) : start_process(c, t);
	if (result < 0) t->state = TASK_UNUSED;
	if (result <= 0) return result;
	if (c->a[0] & CLONE_PARENT_SETTID) *(int *)c->a[2] = t->id;
	return t->id;
}

// selects reports whether wanted, a pid argument of kill or wait4, matches the process with an ID and a group.
static bool selects(int32_t wanted, int32_t id, int32_t group) {
	if (wanted > 0) return id == wanted;
	return wanted == -1 || group == (wanted ? -wanted : process->group);
}

// await_child sets exited to a child whose exit the host has seen. exited stays NULL if there is no such child and the
// call does not wait.
static long await_child(struct call *c, int32_t wanted, int options, struct child **exited) {
	for (long error = 0;; error = interruption(c, true)) {
		bool exists = false;
		EACH_CHILD(child) {
			if (!child->id || child->parent != process->id || !selects(wanted, child->id, child->group)) continue;
			if (find_process(child->id)) {
				exists = true;
			} else if (KERNEL(waitid, P_PID, child->pid, &(siginfo_t){0}, WEXITED | WNOWAIT, 0)) {
				child->id = 0; // SIGCHLD is ignored, so the kernel has not kept it.
			} else {
				*exited = child;
				return 0;
			}
		}
		if (!exists) return -ECHILD;
		if (error || options & WNOHANG) return error;
		park(NEVER, AWAITS_CHILDREN);
	}
}

// wait_for_status implements wait4.
long wait_for_status(struct call *c) {
	struct child *child = NULL;
	long error = await_child(c, c->a[0], c->a[2], &child);
	if (!child) return error;
	KERNEL(wait4, child->pid, c->a[1], 0, 0);
	if (c->a[3]) memset((void *)c->a[3], 0, sizeof(struct rusage));
	int32_t id = child->id;
	child->id = 0;
	return id;
}

// wait_for_info implements waitid.
long wait_for_info(struct call *c) {
	int type = c->a[0], options = c->a[3];
	if (type > P_PGID || !(options & WEXITED))
		return refuse_call(EINVAL, "waitid with type and options", type, options);
	struct child *child = NULL;
	long error = await_child(c, type == P_ALL ? -1 : type == P_PID ? c->a[1] : -c->a[1], options, &child);
	if (error) return error;
	siginfo_t info = {0};
	if (child) {
		KERNEL(waitid, P_PID, child->pid, &info, WEXITED | (options & WNOWAIT), 0);
		info.si_pid = child->id;
		info.si_utime = info.si_stime = 0;
		if (!(options & WNOWAIT)) child->id = 0;
	}
	if (c->a[2]) *(siginfo_t *)c->a[2] = info;
	if (c->a[4]) memset((void *)c->a[4], 0, sizeof(struct rusage));
	return 0;
}

// signal_task sends a signal to a thread, or to its process. After SIGKILL, it waits until the files of that process
// are closed.
static long signal_task(const struct task *t, bool whole_process, int signal) {
	if (!signal) return 0;
	if (signal == SIGSTOP) return refuse_call(EINVAL, "the signal SIGSTOP", -1, -1);
	mark_signaled(t, whole_process || signal == SIGKILL);
	long pidfd = signal == SIGKILL ? KERNEL(pidfd_open, t->pid, 0) : -1;
	long error = whole_process ? KERNEL(kill, t->pid, signal) : KERNEL(tgkill, t->pid, t->tid, signal);
	if (pidfd >= 0) {
		KERNEL(ppoll, (&(struct pollfd){pidfd, POLLIN, 0}), 1, NULL, NULL, 0);
		KERNEL(close, pidfd);
	}
	return error;
}

long signal_processes(int32_t wanted, int signal) {
	long result = -ESRCH;
	EACH_CHILD(child) { // A child that has exited still exists until it is waited for.
		if (child->id && child->id == wanted && find_process(child->parent)) result = 0;
	}
	EACH_TASK(t) {
		if (!t->is_thread && t != process && selects(wanted, t->id, t->group)) result = signal_task(t, true, signal);
	}
	if (wanted != -1 && selects(wanted, process->id, process->group)) result = signal_task(process, true, signal);
	return result;
}

long signal_thread(int32_t id, int signal) {
	EACH_TASK(t) {
		if (t->id == id) return signal_task(t, false, signal);
	}
	return -ESRCH;
}

long set_group(int32_t id, int32_t group) {
	struct task *t = id ? find_process(id) : process;
	if (!t) return -ESRCH;
	t->group = group ? group : t->id;
	EACH_CHILD(child) {
		if (child->id == t->id) child->group = t->group;
	}
	return 0;
}

long get_group(int32_t id) {
	const struct task *t = id ? find_process(id) : process;
	return t ? t->group : -ESRCH;
}

long get_parent(void) { return find_process(process->parent) ? process->parent : 1; }
