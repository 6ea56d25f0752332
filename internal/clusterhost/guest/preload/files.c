// Files and pipes. They are real, but nothing is synced: the machine under a guest never loses its power.
#include "world.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>

struct descriptor descriptors[MAX_FDS];

enum fd_kind kind_of(int fd) { return fd >= 0 && fd < MAX_FDS ? descriptors[fd].kind : PLAIN; }

// set_kind notes what a new descriptor is, and returns it. One beyond the table is closed.
int set_kind(int fd, enum fd_kind kind) {
	if (fd >= MAX_FDS) {
		close(fd);
		return fail(EMFILE);
	}
	if (fd >= 0) descriptors[fd] = (struct descriptor){.kind = kind};
	return fd;
}

static bool is_random(const char *path) { return !strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random"); }

int open(const char *path, int flags, ...) {
	int mode = 0;
	if (flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE) {
		va_list rest;
		va_start(rest, flags);
		mode = va_arg(rest, int);
		va_end(rest);
	}
	if (is_random(path)) return set_kind(syscall(SYS_openat, AT_FDCWD, "/dev/zero", flags, mode), RANDOM);
	int fd = syscall(SYS_openat, AT_FDCWD, path, flags & ~O_SYNC, mode);
	if (fd >= 0) note_open(fd, path);
	return fd;
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));

static ssize_t read_random(void *cookie, char *buffer, size_t size) {
	(void)cookie;
	fill_random(buffer, size);
	return size;
}

FILE *fopen(const char *path, const char *mode) {
	if (is_random(path)) return fopencookie(NULL, "r", (cookie_io_functions_t){.read = read_random});
	// A server that knows its CPU may take the time from the cycle counter, as Valkey does.
	return REAL(fopen)(strcmp(path, "/proc/cpuinfo") ? path : "/dev/null", mode);
}

FILE *fopen64(const char *path, const char *mode) __attribute__((alias("fopen")));

int fsync(int fd) { return fcntl(fd, F_GETFD) < 0 ? -1 : 0; }
int fdatasync(int fd) { return fsync(fd); }
int syncfs(int fd) { return fsync(fd); }

int sync_file_range(int fd, off64_t offset, off64_t size, unsigned flags) {
	(void)offset, (void)size, (void)flags;
	return fsync(fd);
}

int pipe2(int ends[2], int flags) {
	if (syscall(SYS_pipe2, ends, flags) < 0) return -1;
	return set_kind(ends[0], PIPE) < 0 || set_kind(ends[1], PIPE) < 0 ? -1 : 0;
}

int pipe(int ends[2]) { return pipe2(ends, 0); }
int eventfd(unsigned value, int flags) { return set_kind(syscall(SYS_eventfd2, value, flags), PIPE); }

ssize_t read(int fd, void *buffer, size_t size) {
	if (kind_of(fd) == RANDOM) return read_random(NULL, buffer, size);
	await_input(fd);
	return syscall(SYS_read, fd, buffer, size);
}

ssize_t write(int fd, const void *data, size_t size) {
	if (kind_of(fd) == PIPE) wake(NULL);
	return syscall(SYS_write, fd, data, size);
}

int close(int fd) {
	if (fd >= WORLD_FD && fd <= LIFELINE_FD) return 0; // daemons close all that they have inherited
	if (kind_of(fd) == PIPE) wake(NULL);
	if (kind_of(fd) != PLAIN) descriptors[fd].kind = PLAIN;
	note_open(fd, "");
	return syscall(SYS_close, fd);
}
