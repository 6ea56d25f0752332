// The memory that all processes of a guest share with the host. world_linux.go has the same layout.
#ifndef WINDTUNNEL_SHARED_WORLD_H
#define WINDTUNNEL_SHARED_WORLD_H

#include "network.h"

#define NEVER INT64_MAX
#define SECOND 1000000000LL

// Knuth's constants for a linear congruential generator.
#define LCG_FACTOR 6364136223846793005ULL
#define LCG_INCREMENT 1442695040888963407ULL

enum { MAX_TASKS = 1024, MAX_REFUSALS = 8 };
enum { WORLD_FD = 3, TURN_FD = 4, LIFELINE_FD = 5, NETWORK_FD = 6 };
enum task_state { FREE, READY, WAITING };

// What a machine may lack. lack_linux.go says what each means.
enum lack { NO_DISPATCH = 1, NO_SECCOMP = 2, SEALED_VDSO = 4, NO_LANDLOCK = 8, NO_CPUID_FAULT = 16 };

// The classes of system calls before which the search can delay a task.
enum call_class { NO_CLASS, READS, WRITES, FILE_OPERATIONS, LOCKS };

// A task is a process or a thread. Times are virtual, in ns since 1970.
struct task {
	uint32_t turn; // a futex: 1 while the task may run
	uint32_t state;
	int32_t pid;         // the real ID of its process
	int32_t id, parent;  // the IDs that the guest sees
	int32_t ended_child; // the real ID of a child that has exited since the last turn
	uint8_t is_thread, signaled, listens, waits_for_mutex;
	uint32_t commits_for; // 1 + the slot of the connection whose commit waits for the host, or 0
	int64_t deadline;     // of its wait
	int64_t alarm, alarm_interval;
	uint64_t object;     // the address of what it waits for; 0: descriptors or time
	uint32_t futex_bits; // 0: it waits for no futex, or was woken
	int32_t tid;         // the real ID of its thread
	int32_t group;       // of its process, as the guest sees it
	uint8_t signaled_by_host;
	uint8_t delayed_call; // it asks the host whether its system call is delayed
};

// A child is a process for which its parent has not waited yet.
struct child {
	int32_t pid;
	int32_t id, parent, group; // id is 0 in a free entry
};

struct world {
	int64_t now, skew;
	uint64_t random;
	int32_t last_id, used_tasks;
	char folder[96]; // of the node, on the real machine
	char name[64];   // of the node
	uint64_t trace;  // a hash of which task has waited when
	uint64_t order;  // random numbers for the order of turns; 0: round robin
	int32_t running; // the index of the task that has the turn
	int32_t used_children;
	uint32_t lacks;
	uint32_t delayed_calls; // a class
	uint8_t catches_instructions;
	char commit_log[16], kept_file[24]; // see Program in program_linux.go
	uint8_t is_pinned;
	uint32_t cpu; // the real one on which it runs, if it is pinned
	char refusals[MAX_REFUSALS][128]; // what the guest has used that is not simulated
	struct network network;
	struct task tasks[MAX_TASKS];
	struct child children[MAX_TASKS];
};

_Static_assert(sizeof(struct world) == WORLD_SIZE, "the host has another layout");

#endif
