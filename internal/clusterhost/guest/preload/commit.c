// Commits that take time. PostgreSQL writes its log before a commit becomes visible, and the host may delay that write.
#include "world.h"

#include <string.h>

struct connection *served;
static int log_fd = -1; // the segment of the log that this process has opened last

// note_open is called for each file that is opened, and with an empty path for each descriptor that is closed.
void note_open(int fd, const char *path) {
	if (world && *world->commit_log && !strncmp(path, world->commit_log, strlen(world->commit_log))) {
		log_fd = fd;
	} else if (fd == log_fd) {
		log_fd = -1;
	}
}

// await_commit asks the host how long the commit takes. The host responds by the deadline of the task.
static void await_commit(void) {
	served->reports_commit = false;
	self->commits_for = served - world->network.connections + 1;
	park(NEVER, self);
	for (int64_t end = self->deadline; world->now < end;) park(end, self);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset) {
	if (fd == log_fd && self && served && served->owner == self->pid && served->reports_commit) await_commit();
	return syscall(SYS_pwrite64, fd, data, size, offset);
}

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t offset) __attribute__((alias("pwrite")));
