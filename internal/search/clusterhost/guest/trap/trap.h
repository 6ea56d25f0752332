// The library that catches every system call of a guest. The comment of package guest explains it.
#ifndef WINDTUNNEL_TRAP_H
#define WINDTUNNEL_TRAP_H

#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <ucontext.h>

#include "layout.h"

#define NEVER INT64_MAX
#define SECOND 1000000000LL

#pragma GCC visibility push(hidden)

// A call is a caught system call, with its arguments in a. It is handled in a signal handler, with all signals blocked.
// Other signals arrive when the handler returns.
struct call {
	long number, a[6];
	ucontext_t *context;
};

// Besides the result of a call, with an error as a negative number, a function may return one of these.
enum {
	RESTART = -5000,  // A signal handler runs, and the call is made again.
	NOT_MINE = -5001, // The function does not know the file or option. Its caller tries another function.
};

// The descriptors that a guest inherits from the host. WORLD_FD is the shared memory. Only one thread runs at a time,
// and it writes to TURN_FD to hand control to the host. The guest is killed when the host closes the pipe LIFELINE_FD.
// All are moved out of the way of the program, to OWN(fd).
enum { WORLD_FD = 3, TURN_FD, LIFELINE_FD, NETWORK_FD, DISK_FD, DISK_REQUEST_FD, DISK_ANSWER_FD, TEST_FOLDER_FD };
enum { OWN_FDS = 1000, OWN_COUNT = 8 };
#define OWN(fd) (OWN_FDS + (fd) - WORLD_FD)
static inline bool is_own(int fd) { return fd >= OWN_FDS && fd < OWN_FDS + OWN_COUNT; }

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define THREAD_LOCAL __thread __attribute__((tls_model("initial-exec")))
#define EXPORTED __attribute__((visibility("default")))

extern struct world *world;  // the memory that the guest shares with the host; see layout.h
extern struct task *process; // the task of the main thread
extern THREAD_LOCAL struct task *self; // the task of the current thread

// EACH_TASK is a loop over the tasks that exist.
#define EACH_TASK(t) \
	for (struct task *t = world->tasks; t < world->tasks + world->used_tasks; t++) \
		if (t->state == TASK_UNUSED) {} else

// ---- amd64.c and arm64.c have all that depends on the processor.

// HAS_DISPATCH says that calls are caught by syscall user dispatch. VDSO is the prefix of the names in the vDSO.
#if defined __x86_64__
#define GATE 0x555555400000UL
#define VDSO "__vdso_"
enum { JUMP_SIZE = 12, HAS_DISPATCH = true };
#elif defined __aarch64__
#define GATE 0x5555400000UL // Some kernels have addresses of only 39 bits.
#define VDSO "__kernel_"
enum { JUMP_SIZE = 16, HAS_DISPATCH = false };
#else
#error "installed programs can be simulated only on amd64 and arm64"
#endif

// The gate is the only page from which system calls reach the kernel. It lies below a position-independent program.
enum { GATE_SIZE = 4096 };
bool open_gate(void);

// kernel makes a system call that is not caught. It returns an error as a negative number.
long kernel(long number, long a, long b, long c, long d, long e, long f);
#define KERNEL(...) KERNEL_(__VA_ARGS__, 0, 0, 0, 0, 0, 0, 0)
#define KERNEL_(n, a, b, c, d, e, f, ...) \
	kernel(SYS_##n, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))

// pass makes a caught call for real.
static inline long pass(const struct call *c) {
	return kernel(c->number, c->a[0], c->a[1], c->a[2], c->a[3], c->a[4], c->a[5]);
}

void start_dispatch(void);          // in each program
void catch_calls(void);             // in each new thread and process
void make_caught_call(long number); // from code that runs outside of the handler
void set_stack(const struct call *c, long stack);
void *signal_restorer(void);

// What a new thread needs before it continues after the call of its parent.
struct thread_start {
	struct task *task;
	int *cleared_at_exit;
};
long clone_thread(const struct call *c, long flags, struct thread_start start);
_Noreturn void end_turn_and_exit(void);

void catch_instructions(bool on); // makes rdtsc and cpuid fault, so that they can be emulated
bool emulate_instruction(const siginfo_t *info, ucontext_t *context);
bool is_near_pause(const ucontext_t *context); // near a pause instruction, which marks a spin loop
bool has_same_registers(const mcontext_t *a, const mcontext_t *b);
void redirect_function(uint8_t *code, uint8_t room[JUMP_SIZE], void *to);
void prepare_first_thread(void);
extern const char machine_name[], loader_name[];
extern const uint32_t audit_architecture;

// ---- start.c
_Noreturn void give_up(enum lack why); // ends a guest that this machine cannot simulate
extern char preload_variable[];
extern size_t page_size;

// ---- fork_server.c
void serve_forks(void);

// ---- confine.c
void confine(void);              // restricts the guest's files and system calls, by Landlock and seccomp
void keep_loader_in_place(void); // before execve: keeps the dynamic loader at the address that the filter expects

// ---- calls.c
long handle_call(struct call *c);

// refuse_call names what the simulation lacks in the report of the run, such as "setsockopt", level, option. Give -1
// for numbers that do not apply. It returns the error, negated.
long refuse_call(int error, const char *what, long first, long second);
char *put_number(char *end, unsigned long number);
struct task *new_task(void);
void await_turn(void);
void park(int64_t deadline, uint64_t object); // may return early, so callers check their condition in a loop
void wake_descriptors(bool everywhere);       // in all processes, or in this one
void note_call(long number);                  // makes a task yield that keeps making calls without waiting
extern unsigned locks_in_a_row; // locks of mutexes since the latest system call

// ---- spins.c detects spin loops: a timer samples the running thread at each tick, and makes it yield if it spins.
extern bool watches_spins, has_spin_sample;
void watch_spins(char **environment);
void note_tick(const ucontext_t *context);
void yield(void);

// ---- delays.c
extern struct socket *served; // the accepted connection from which this process has read last
void await_commit(void);                 // lets the host delay a commit of PostgreSQL
void await_delay(enum call_class class); // lets the host delay a system call
enum { SYS_lock_mutex = 4000 }; // a number that Linux does not use

// ---- futexes.c
long wake_futex(uint64_t address, bool private, long count, uint32_t bits);

// ---- threads.c
extern THREAD_LOCAL int *cleared_at_exit;
long start_thread(struct call *c, struct task *t);
void begin_thread(const struct thread_start *start);

// ---- processes.c
int32_t visible_id(int32_t pid); // the ID that the guest sees for a real process

// ---- exec.c
long execute(struct call *c);

// ---- signals.c
#define BIT(signal) (1ULL << ((signal) - 1))
#define MASK_OF(call) (*(uint64_t *)&(call)->context->uc_sigmask)
void set_own_handler(int signal, void (*handler)(int, siginfo_t *, void *), unsigned long flags, uint64_t mask);
void start_signals(void);
void on_fault(int signal, siginfo_t *info, void *context);
void mark_signaled(const struct task *target, bool whole_process);

// interruption returns 0 if a call continues to wait after park, and otherwise its result.
long interruption(struct call *c, bool restarts);
long interruption_under(uint64_t mask); // for calls that wait with a mask of their own

// ---- clock.c
static inline int64_t nanoseconds(const struct timespec *t) {
	return !t || t->tv_sec >= NEVER / SECOND - 1 ? NEVER : t->tv_sec * SECOND + t->tv_nsec;
}
static inline struct timespec timespec_of(int64_t ns) { return (struct timespec){ns / SECOND, ns % SECOND}; }
static inline int64_t after(int64_t duration) {
	return duration >= NEVER - world->now ? NEVER : world->now + duration;
}
extern unsigned clock_reads; // since the latest system call
int64_t read_clock(int clock);
int64_t moment_of(int clock, const struct timespec *t); // the virtual time at which the clock shows t
void patch_vdso(void);

// ---- timers.c
void start_timers(void);
void keep_only_alarm(bool only); // true before execve, which only the alarm survives; false undoes that
void fire_timers(void);
void close_timers(unsigned first, unsigned last);

// ---- random.c
void fill_random(void *buffer, size_t size);

// ---- machine.c simulates properties of the machine, such as its CPUs and resource limits.
enum { CPUS = 2 };
void start_machine(void);

// ---- virtual_files.c
long open_virtual(const char *path, int flags); // NOT_MINE for a file that is not virtual
bool is_random_device(int fd);                  // for a descriptor of a character device

#include "files.h"
#include "sockets.h"

#pragma GCC visibility pop
#endif
