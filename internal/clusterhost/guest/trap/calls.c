// The way of a system call to its row of call_table.h.
#include "calls.h"

#include <sched.h>
#include <sys/resource.h>

#ifndef SYS_fchmodat2
#define SYS_fchmodat2 452 // on all architectures
#endif

// ---- What the rows are written with

#define A(n) c->a[n]
#define P(n) ((void *)A(n))
#define FD(n) ((int)A(n) < 0 ? -1 : A(n)) // for calls that do not know AT_FDCWD
#define ONE_PART (&(struct iovec){P(1), A(2)})

// ON_SOCKET has one result for a simulated socket, which is called s there, and one for a unix socket.
#define ON_SOCKET(simulated, of_kernel) \
	({ \
		struct socket *s = socket_of(A(0)); \
		s ? (simulated) : check_socket(A(0)) ?: (of_kernel); \
	})

static struct target by_name(long text) { return (struct target){AT_FDCWD, (char *)text, 0}; }
static struct target by_link(long text) { return (struct target){AT_FDCWD, (char *)text, AT_SYMLINK_NOFOLLOW}; }
static struct target by_descriptor(int fd) { return (struct target){fd < 0 ? -1 : fd, "", AT_EMPTY_PATH}; }
static struct target at(int base, long text, int flags) { return (struct target){base, (char *)text, flags}; }

static long clear(void *result, size_t size) {
	memset(result, 0, size);
	return 0;
}

// ---- The dispatch

// The host writes this file from the headers of the compiler.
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

#define CALL(name, result) case SYS_##name: return result;
#define DELAYED(name, class, result) case SYS_##name: await_delay(class); return result;

long handle_call(struct call *c) {
	note_call(c->number);
	switch (c->number) {
#include "call_table.h"
	}
	return refuse_unknown(c->number);
}
