// A fork server is a program that the dynamic loader has loaded, but whose own code has not run yet. For each request
// of the host, it forks the first process of a guest. fork_server_linux.go is the other side.
//
// KERNEL makes a real system call, which this library does not catch. OWN(fd) is the high number to which a running
// guest has moved one of this library's descriptors.
#include "trap.h"

#include <link.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

// A request carries the guest's initial descriptors, from 1 on, and then a descriptor of its working folder. Among
// them are the OWN_COUNT descriptors of this library (see trap.h), the first of which is WORLD_FD, the memory that is
// shared with the host. Requests arrive on the socket REQUEST_FD.
enum { MAX_RECEIVED = WORLD_FD + OWN_COUNT, REQUEST_FD = MAX_RECEIVED + 1 };

// receive returns the number of descriptors of a request, or 0 if the host is gone. They get the lowest free numbers.
static int receive(void) {
	char byte;
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(MAX_RECEIVED * sizeof(int))];
	struct msghdr message = {
		.msg_iov = &(struct iovec){&byte, 1}, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control,
	};
	if (KERNEL(recvmsg, REQUEST_FD, &message, 0) != 1 || !message.msg_controllen || message.msg_flags) return 0;
	return (((struct cmsghdr *)control)->cmsg_len - CMSG_LEN(0)) / sizeof(int);
}

// fork_sibling forks a process whose parent is the host. It registers the child's thread ID address and robust futex
// list with the kernel, as glibc has done for the first thread of this process.
static long fork_sibling(void) {
	int *tid = NULL;
	long robust_list = 0, size = 0;
	KERNEL(prctl, PR_GET_TID_ADDRESS, &tid);
	KERNEL(get_robust_list, 0, &robust_list, &size);
	// amd64 takes the address from the fourth argument, and arm64 from the fifth.
	long pid = KERNEL(clone, CLONE_PARENT | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | SIGCHLD, 0, 0, tid, tid);
	if (!pid) KERNEL(set_robust_list, robust_list, size);
	return pid;
}

// join_mappings gives the neighboring parts of a library the same permissions, so that the kernel keeps two mappings in
// place of five. Each fork copies them, and each exit removes them.
static int join_mappings(struct dl_phdr_info *library, size_t size, void *unused) {
	(void)size;
	(void)unused;
	for (const ElfW(Phdr) *part = library->dlpi_phdr; part < library->dlpi_phdr + library->dlpi_phnum; part++) {
		uintptr_t start = library->dlpi_addr + part->p_vaddr;
		int access = PROT_READ | (part->p_flags & PF_W ? PROT_WRITE : PROT_EXEC);
		if (part->p_type == PT_LOAD) KERNEL(mprotect, start & -page_size, part->p_memsz + start % page_size, access);
	}
	return 0;
}

// serve_forks returns at once unless the host has passed a socket in place of the shared memory (WORLD_FD). With a
// socket, it serves requests, and returns in each child.
void serve_forks(void) {
	struct stat status;
	if (KERNEL(fcntl, OWN(WORLD_FD), F_GETFD) >= 0) return; // A guest has executed this program.
	if (KERNEL(fstat, WORLD_FD, &status) || !S_ISSOCK(status.st_mode)) return;
	KERNEL(dup3, WORLD_FD, REQUEST_FD, 0);
	for (int fd = 1; fd <= MAX_RECEIVED; fd++) KERNEL(close, fd);
	dl_iterate_phdr(join_mappings, NULL);
	for (int count; (count = receive());) {
		int32_t pid = fork_sibling(); // or a negative error
		if (!pid) {
			if (KERNEL(setpgid, 0, 0) || KERNEL(fchdir, count)) KERNEL(exit_group, 125);
			KERNEL(close, count);
			KERNEL(close, REQUEST_FD);
			return;
		}
		for (int fd = 1; fd <= count; fd++) KERNEL(close, fd);
		KERNEL(write, REQUEST_FD, &pid, sizeof pid);
	}
	KERNEL(exit_group, 0);
}
