// This file handles a guest's calls of fcntl and ioctl. Only requests that neither wait nor reveal the real machine are
// passed to the kernel.
//
// c->a has the arguments of a call, and pass makes the call for real. refuse_call reports an unsupported call, and
// returns its error. The kinds of descriptors end with PIPE, UNIX and SIMULATED (a simulated socket), in that order.
#include "trap.h"

#include <linux/fs.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>

// set_owner handles F_SETOWN. id is a simulated process ID, which the kernel needs as a real ID.
static long set_owner(int fd, int id) {
	if (id < 0) return refuse_call(EINVAL, "fcntl F_SETOWN for a process group", -1, -1);
	if (id == 0) return KERNEL(fcntl, fd, F_SETOWN, 0);
	EACH_TASK(t) {
		if (t->id == id) return KERNEL(fcntl, fd, F_SETOWN, t->pid);
	}
	return -ESRCH;
}

// set_async passes a call that may turn on O_ASYNC to the kernel, unless it is for a simulated socket.
static long set_async(struct call *c, bool on) {
	if (on && socket_of(c->a[0])) return refuse_call(EINVAL, "O_ASYNC on a network socket", -1, -1);
	if (on) world->network.uses_sigio = true;
	return pass(c);
}

// control_descriptor handles fcntl.
long control_descriptor(struct call *c) {
	int fd = c->a[0], command = c->a[1];
	long owner;
	if (is_own(fd)) return -EBADF; // Hide this library's descriptors: some programs set FD_CLOEXEC on every number.
	switch (command) {
	case F_DUPFD:
	case F_DUPFD_CLOEXEC:
		return duplicate_descriptor(c);
	case F_SETFL:
		return descriptor(fd)->kind >= PIPE ? set_async(c, c->a[2] & O_ASYNC) : control_file(c);
	case F_GETFL:
	case F_SETLK:
	case F_SETLKW:
	case F_GETLK:
	case F_OFD_SETLK:
	case F_OFD_SETLKW:
	case F_OFD_GETLK:
		return control_file(c);
	case F_SETOWN:
		return set_owner(fd, c->a[2]);
	case F_GETOWN:
		owner = pass(c);
		return owner > 0 ? visible_id(owner) : owner;
	case F_SETPIPE_SZ:
		note_kernel_change(); // wakes the tasks that wait for a pipe, which may have more room now
		return pass(c);
	case F_GETFD:
	case F_SETFD:
	case F_GETPIPE_SZ:
	case F_ADD_SEALS:
	case F_GET_SEALS:
		return pass(c);
	case F_SET_RW_HINT:
		return 0;
	}
	return refuse_call(EINVAL, "fcntl", command, -1);
}

// control_socket handles an ioctl on a simulated socket. It returns NOT_MINE if it does not know the request.
static long control_socket(const struct socket *s, unsigned request, int *result) {
	switch (request) {
	case FIONREAD:
		if (s->state == LISTENING) return -EINVAL;
		*result = s->protocol == TCP ? s->end - s->begin : next_datagram_size(s);
		return 0;
	case SIOCOUTQ: // what is sent counts as acknowledged
	case SIOCOUTQNSD:
	case SIOCATMARK:
		*result = 0;
		return 0;
	}
	return NOT_MINE;
}

// control_device handles ioctl.
long control_device(struct call *c) {
	unsigned request = c->a[1];
	int *argument = (int *)c->a[2];
	enum fd_kind kind = descriptor(c->a[0])->kind;
	if (kind == UNKNOWN) return -EBADF;
	long result = kind == SIMULATED ? control_socket(socket_of(c->a[0]), request, argument) : NOT_MINE;
	if (result == NOT_MINE && kind >= UNIX) result = describe_interface(request, argument);
	if (result != NOT_MINE) return result;
	switch (request) {
	case FIONREAD:
	case FIONBIO:
	case FIOCLEX:
	case FIONCLEX:
		return pass(c);
	case FIOASYNC:
		return argument ? set_async(c, *argument) : -EFAULT;
	case SIOCETHTOOL: // as for a device or a file system that lacks these
	case FICLONE:
	case FICLONERANGE:
	case FS_IOC_GETFLAGS:
	case FS_IOC_SETFLAGS:
		return -EOPNOTSUPP;
	}
	bool is_for_terminal = _IOC_TYPE(request) == 'T', is_for_block_device = _IOC_TYPE(request) == _IOC_TYPE(BLKSSZGET);
	if (is_for_terminal || is_for_block_device) return -ENOTTY; // a guest has neither
	return refuse_call(ENOTTY, "ioctl", request, -1);
}
