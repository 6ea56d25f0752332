// Commits that take time. PostgreSQL writes its log before a commit becomes visible, and the host may delay that write.
#include "trap.h"

struct connection *served;

// await_commit is called before each write to the log. The host responds by the deadline of the task.
void await_commit(void) {
	if (!served || served->owner != self->pid || !served->reports_commit) return;
	served->reports_commit = false;
	self->commits_for = served - world->network.connections + 1;
	park(NEVER, NOTHING);
	for (int64_t end = self->deadline; world->now < end;) park(end, NOTHING);
}
