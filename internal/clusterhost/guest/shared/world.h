// The memory that all processes of a guest share with the host. world_linux.go has the same layout.
#ifndef WINDTUNNEL_SHARED_WORLD_H
#define WINDTUNNEL_SHARED_WORLD_H

#include "network.h"

#define NEVER INT64_MAX
#define SECOND 1000000000LL

enum { MAX_TASKS = 1024 };
enum { WORLD_FD = 3, TURN_FD = 4, LIFELINE_FD = 5 };
enum task_state { FREE, READY, WAITING };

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
};

struct world {
	int64_t now, skew;
	uint64_t random;
	int32_t last_id, used_tasks;
	char folder[96]; // for the unix sockets that stand for TCP ports
	char name[64];   // of the node
	uint64_t calls;  // system calls so far
	uint64_t trace;  // a hash of their numbers, tasks and moments
	uint64_t switches;
	uint32_t unknown; // the latest system call that is not simulated
	struct network network;
	struct task tasks[MAX_TASKS];
};

_Static_assert(sizeof(struct world) == WORLD_SIZE, "the host has another layout");

#endif
