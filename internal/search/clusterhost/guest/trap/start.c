// This file initializes the preloaded library in a guest's first process, and again in each process that calls execve.
// KERNEL makes a real system call, which this library does not intercept.
#include "trap.h"

#include <sys/auxv.h>
#include <sys/mman.h>

// The mapping of the shared memory (world) has a fixed size, because it decides the addresses of later mappings.
// Programs hash addresses, so stored failures would otherwise not replay after a change of struct world.
enum { WORLD_ROOM = 0x20373000 };
_Static_assert(sizeof(struct world) <= WORLD_ROOM, "the world is too large");

struct world *world;
char preload_variable[512];
size_t page_size;

// give_up ends a guest that cannot be simulated on this machine. The host says why.
void give_up(enum lack why) {
	world->lacks |= why;
	KERNEL(kill, 0, SIGKILL);
	__builtin_trap();
}

// move_descriptors moves the descriptors that the host has passed to the high numbers that this library reserves (OWN).
// It reports whether this is the guest's first process. In later processes they are in place already.
static bool move_descriptors(void) {
	if (KERNEL(fcntl, OWN(WORLD_FD), F_GETFD) >= 0) return false;
	KERNEL(close_range, WORLD_FD + OWN_COUNT, ~0U, 0); // The host may have inherited descriptors.
	for (int fd = WORLD_FD; fd < WORLD_FD + OWN_COUNT; fd++) {
		if (KERNEL(dup3, fd, OWN(fd), 0) >= 0) KERNEL(close, fd);
		else KERNEL(dup3, OWN(WORLD_FD), OWN(fd), 0); // The program must not get the number.
	}
	return true;
}

// die_with_host makes the kernel kill all processes of the guest when the host closes its end of the lifeline, a pipe
// that stays open while the host lives.
static void die_with_host(int group) {
	KERNEL(fcntl, OWN(LIFELINE_FD), F_SETOWN, -group);
	KERNEL(fcntl, OWN(LIFELINE_FD), F_SETSIG, SIGKILL);
	KERNEL(fcntl, OWN(LIFELINE_FD), F_SETFL, O_ASYNC);
}

// pin moves the process, and so all later tasks, to the CPU of the host. It only saves time, and may fail.
static void pin(void) {
	uint64_t set[16] = {0};
	if (!world->is_pinned || world->cpu / 64 >= COUNT(set)) return;
	set[world->cpu / 64] = 1ULL << world->cpu % 64;
	KERNEL(sched_setaffinity, 0, sizeof set, set);
}

// find_task finds the entry of the thread that has called execve, which is now the main thread, and lets it continue to
// run. The other threads have ended.
static void find_task(int pid) {
	EACH_TASK(t) {
		if (t->pid != pid) continue;
		if (t->is_thread) t->state = TASK_UNUSED;
		else process = self = t;
	}
	self->tid = pid;
	self->state = READY;
	self->turn = 1;
	self->futex_bits = 0;
	world->running = self - world->tasks;
}

// hide_preload hides the path of this library from the program, because the path differs from run to run.
static void hide_preload(char **environment) {
	static char empty[] = "LD_PRELOAD="; // writable: Redis changes the strings when it copies them.
	for (char **variable = environment; *variable; variable++) {
		if (strncmp(*variable, "LD_PRELOAD=", strlen("LD_PRELOAD="))) continue;
		memcpy(preload_variable, *variable, strnlen(*variable, sizeof preload_variable - 1));
		*variable = empty;
	}
}

// The library is linked with -z initfirst, so this runs before the constructors of all other libraries, including libc.
__attribute__((constructor)) static void start(int count, char **arguments, char **environment) {
	(void)count;
	(void)arguments;
	if (!open_gate()) __builtin_trap(); // The gate is the only page from which system calls reach the kernel.
	page_size = getauxval(AT_PAGESZ);
	serve_forks(); // In a fork server, this returns only in each child.
	bool first = move_descriptors();
	long mapped = KERNEL(mmap, 0, WORLD_ROOM, PROT_READ | PROT_WRITE, MAP_SHARED, OWN(WORLD_FD), 0);
	if (mapped < 0) __builtin_trap();
	world = (struct world *)mapped;
	int pid = KERNEL(getpid);
	if (first) {
		world->tasks[0].pid = pid;
		die_with_host(pid);
		pin();
	}
	find_task(pid);
	prepare_first_thread();
	hide_preload(environment);
	fill_random((void *)getauxval(AT_RANDOM), 16);
	start_disk();
	if (first) confine(); // restricts files with Landlock, and system calls with seccomp
	start_machine();
	start_timers();
	patch_vdso();
	start_signals();
	watch_spins(environment); // starts the timer that interrupts busy loops, if the host has asked for it
	catch_instructions(true); // makes instructions such as rdtsc fault
	start_dispatch(); // From here on, this library intercepts the system calls.
}
