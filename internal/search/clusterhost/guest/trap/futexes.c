// Simulates futex(2), on which a guest's locks, condition variables and semaphores are built. A task is a thread of the
// guest, self is the current task, and c->a has the arguments of the system call.
// world is the memory that the guest shares with the host.
#include "calls.h"

#include <linux/futex.h>

// key_of returns the key under which tasks wait for a futex. Processes may map a shared futex at different addresses,
// so its key is only its offset in a page. No private futex lies at such a low address.
static uint64_t key_of(uint64_t address, bool private) {
	enum { PAGE = 4096 }; // Larger pages are multiples of it.
	return private ? address : PAGE + address % PAGE;
}

static bool waits_for(const struct task *t, uint64_t key, bool private, uint32_t bits) {
	return t->waits_for == key && t->futex_bits & bits && (!private || t->pid == self->pid);
}

// wake_futex wakes up to count waiters, and returns their number. For a shared futex it wakes all waiters with the key,
// because another shared futex may have the same key. Waiters must expect spurious wakeups anyway.
long wake_futex(uint64_t address, bool private, long count, uint32_t bits) {
	long woken = 0;
	EACH_TASK(t) {
		if (!waits_for(t, key_of(address, private), private, bits)) continue;
		t->state = READY;
		t->futex_bits = 0;
		if (++woken >= count && private) break;
	}
	return woken < count ? woken : count;
}

// requeue_futex wakes some waiters, and moves some more to another futex.
static long requeue_futex(const struct call *c, bool private) {
	long count = (int)c->a[2], movable = (int)c->a[3];
	long done = count > 0 ? wake_futex(c->a[0], private, count, FUTEX_BITSET_MATCH_ANY) : 0;
	EACH_TASK(t) {
		if (!waits_for(t, key_of(c->a[0], private), private, FUTEX_BITSET_MATCH_ANY) || movable-- <= 0) continue;
		t->waits_for = key_of(c->a[4], private);
		done++;
	}
	return done;
}

static long wait_for_futex(struct call *c, bool private, int64_t deadline, uint32_t bits) {
	if (!bits) return -EINVAL;
	if (*(uint32_t *)c->a[0] != (uint32_t)c->a[2]) return -EAGAIN;
	self->waits_for = key_of(c->a[0], private);
	self->futex_bits = bits;
	long result = 0;
	while (self->futex_bits && !result) {
		if (world->now >= deadline) {
			result = -ETIMEDOUT;
			break;
		}
		park(deadline, self->waits_for);
		// interruption returns 0 unless a signal has interrupted the wait.
		if (self->futex_bits) result = interruption(c, deadline == NEVER);
	}
	self->futex_bits = 0;
	return result;
}

// control_futex handles a futex system call.
long control_futex(struct call *c) {
	int operation = (int)c->a[1] & FUTEX_CMD_MASK;
	int clock = c->a[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
	bool private = c->a[1] & FUTEX_PRIVATE_FLAG;
	const struct timespec *time = (void *)c->a[3];
	switch (operation) {
	case FUTEX_WAKE:
		return wake_futex(c->a[0], private, (int)c->a[2], FUTEX_BITSET_MATCH_ANY);
	case FUTEX_WAKE_BITSET:
		return wake_futex(c->a[0], private, (int)c->a[2], c->a[5]);
	case FUTEX_CMP_REQUEUE:
		return *(uint32_t *)c->a[0] == (uint32_t)c->a[5] ? requeue_futex(c, private) : -EAGAIN;
	case FUTEX_REQUEUE:
		return requeue_futex(c, private);
	case FUTEX_WAIT:
		return wait_for_futex(c, private, after(nanoseconds(time)), FUTEX_BITSET_MATCH_ANY);
	case FUTEX_WAIT_BITSET:
		return wait_for_futex(c, private, moment_of(clock, time), c->a[5]);
	default:
		return refuse_call(ENOSYS, "futex operation", operation, -1);
	}
}
