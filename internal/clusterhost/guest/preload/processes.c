// Processes. The guest sees IDs that are the same in each run, and can signal only its own processes.
#include "world.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/wait.h>

// The children of this process that it has not waited for.
static struct own_child {
	int pid, id;
} children[MAX_TASKS];

pid_t getpid(void) {
	attach();
	return process ? process->id : syscall(SYS_getpid);
}

pid_t getppid(void) { return process ? process->parent : syscall(SYS_getppid); }

// All processes stay in the group of the first one, by which they are killed.
pid_t setsid(void) { return getpid(); }

int setpgid(pid_t id, pid_t group) {
	(void)id, (void)group;
	return 0;
}

static struct own_child *free_child(void) {
	for (int i = 0; i < MAX_TASKS; i++)
		if (!children[i].pid) return &children[i];
	return NULL;
}

pid_t fork(void) {
	if (!self) return REAL(fork)();
	struct own_child *child = free_child();
	struct task *t = child ? new_task() : NULL;
	if (!t) return fail(EAGAIN);
	sigset_t before;
	block_signals(&before);
	struct task *parent = self;
	self = NULL; // the child runs the handlers of pthread_atfork before its first turn
	int pid = REAL(fork)();
	if (pid == 0) {
		process = self = t;
		await_turn();
		memset(children, 0, sizeof children);
	} else if (pid > 0) {
		self = parent;
		t->pid = pid;
		*child = (struct own_child){pid, t->id};
	} else {
		self = parent;
		t->state = FREE;
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return pid > 0 ? t->id : pid;
}

pid_t vfork(void) { return fork(); }

// A group stands for its leader.
int kill(pid_t id, int signal) {
	if (!self) return fail(ESRCH);
	for (int i = 0; i < world->used_tasks; i++) {
		struct task *t = &world->tasks[i];
		if (t->state == FREE || t->is_thread || t->id != abs(id)) continue;
		if (signal && t != self) {
			t->signaled = true;
			t->state = READY;
		}
		return syscall(SYS_kill, t->pid, signal);
	}
	return fail(ESRCH);
}

// A process has exited when the host has seen that, and not sooner.
static bool has_exited(int pid) {
	for (int i = 0; i < world->used_tasks; i++)
		if (world->tasks[i].state != FREE && world->tasks[i].pid == pid) return false;
	return true;
}

pid_t waitpid(pid_t id, int *status, int options) {
	if (!self) return syscall(SYS_wait4, id, status, options, NULL);
	for (;; park(NEVER, NULL)) {
		bool exists = false;
		for (struct own_child *child = children; child < children + MAX_TASKS; child++) {
			if (!child->pid || (id > 0 && child->id != id)) continue;
			exists = true;
			if (!has_exited(child->pid)) continue;
			syscall(SYS_wait4, child->pid, status, 0, NULL);
			child->pid = 0;
			return child->id;
		}
		if (!exists) return fail(ECHILD);
		if (options & WNOHANG) return 0;
	}
}

pid_t wait(int *status) { return waitpid(-1, status, 0); }

// System V shared memory would outlive a guest that is killed. A guest can have one segment, which its children
// inherit: PostgreSQL needs no more.
static size_t segment_size;

int shmget(key_t key, size_t size, int flags) {
	(void)key;
	if (!(flags & IPC_CREAT)) return fail(ENOENT);
	segment_size = size;
	return 1;
}

void *shmat(int id, const void *address, int flags) {
	(void)id, (void)address, (void)flags;
	return mmap(NULL, segment_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

int shmdt(const void *address) { return munmap((void *)address, segment_size); }

int shmctl(int id, int command, struct shmid_ds *status) {
	(void)id, (void)status;
	return command == IPC_RMID ? 0 : fail(EINVAL);
}
