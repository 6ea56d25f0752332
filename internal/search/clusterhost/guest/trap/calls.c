// The dispatch of a system call to its row of call_table.h. world is the memory that the guest shares with the host,
// and KERNEL makes a real system call.
#include "calls.h"

#include <sched.h>
#include <sys/resource.h>

#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452 // on all architectures
#endif

// ---- Macros for the rows of the table

#define A(n) c->a[n] // argument n of the call c, as a number
#define P(n) ((void *)A(n)) // argument n, as a pointer
#define FD(n) ((int)A(n) < 0 ? -1 : A(n)) // for calls that do not know AT_FDCWD
#define ONE_PART (&(struct iovec){P(1), A(2)}) // the buffer of read or write, as an array of one iovec

// ON_SOCKET evaluates simulated if argument 0 is a simulated socket, which is then in the variable s. It evaluates
// of_kernel for a unix socket, which the real kernel serves.
#define ON_SOCKET(simulated, of_kernel) \
	({ \
		struct socket *s = socket_of(A(0)); \
		s ? (simulated) : check_socket(A(0)) ?: (of_kernel); \
	})

// These functions describe the file that a call acts on. text is the address of its path.
static struct target by_name(long text) { return (struct target){AT_FDCWD, (char *)text, 0}; }
static struct target by_link(long text) { return (struct target){AT_FDCWD, (char *)text, AT_SYMLINK_NOFOLLOW}; }
static struct target by_descriptor(int fd) { return (struct target){fd < 0 ? -1 : fd, "", AT_EMPTY_PATH}; }
static struct target at(int base, long text, int flags) { return (struct target){base, (char *)text, flags}; }

static long clear(void *result, size_t size) {
	memset(result, 0, size);
	return 0;
}

// ---- What is not simulated

char *put_number(char *end, unsigned long number) {
	if (number >= 10) end = put_number(end, number / 10);
	*end++ = '0' + number % 10;
	*end = 0;
	return end;
}

long refuse_call(int error, const char *what, long first, long second) {
	char text[sizeof *world->refusals] = "";
	enum { ROOM_FOR_NUMBERS = 2 * 21 + 1 };
	char *end = mempcpy(text, what, strnlen(what, sizeof text - ROOM_FOR_NUMBERS));
	if (first >= 0) end = put_number(stpcpy(end, " "), first);
	if (second >= 0) put_number(stpcpy(end, " "), second);
	size_t i = 0;
	while (i < MAX_REFUSALS && *world->refusals[i] && strcmp(world->refusals[i], text)) i++;
	if (i < MAX_REFUSALS) strcpy(world->refusals[i], text);
	return -error;
}

// The host generates call_names.h from the compiler's headers.
static const char call_names[][32] = {
#include "call_names.h"
};

static long refuse_unknown(long number) {
	if ((size_t)number >= COUNT(call_names) || !*call_names[number])
		return refuse_call(ENOSYS, "system call", number, -1);
	char text[64];
	strcpy(stpcpy(text, "system call "), call_names[number]);
	return refuse_call(ENOSYS, text, -1, -1);
}

// ---- The dispatch

#define CALL(name, result) case SYS_##name: return result;
// DELAYED is like CALL, but first lets the host delay the calling thread.
#define DELAYED(name, class, result) case SYS_##name: await_delay(class); return result;

long handle_call(struct call *c) {
	note_call(c->number); // makes a task yield if it keeps making calls without waiting
	switch (c->number) {
#include "call_table.h"
	}
	return refuse_unknown(c->number);
}

// call_directly has the effect of a caught call without the cost of a signal. It is only for calls that no signal
// interrupts, because there is no context in which to restart them.
static long call_directly(long number, long a, long b, long c, long d) {
	uint64_t all = ~0ULL, mask;
	KERNEL(rt_sigprocmask, SIG_SETMASK, &all, &mask, sizeof mask);
	long result = handle_call(&(struct call){number, {a, b, c, d}, NULL});
	KERNEL(rt_sigprocmask, SIG_SETMASK, &mask, NULL, sizeof mask);
	if (result >= 0 || result < -4095) return result;
	errno = -result;
	return -1;
}

// PostgreSQL calls these functions hundreds of times when it starts, so they bypass the signal handler.
EXPORTED ssize_t pread(int fd, void *into, size_t size, off_t offset) {
	return call_directly(SYS_pread64, fd, (long)into, size, offset);
}
EXPORTED off_t lseek(int fd, off_t offset, int whence) { return call_directly(SYS_lseek, fd, offset, whence, 0); }
EXPORTED int dup(int fd) { return call_directly(SYS_dup, fd, 0, 0, 0); }
EXPORTED int close(int fd) { return call_directly(SYS_close, fd, 0, 0, 0); }
