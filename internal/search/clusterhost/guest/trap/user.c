// The user of a guest (an installed program on a node). It is the same whoever runs the test, and has no privileges.
#include "calls.h"

#include <sys/mman.h>

static const char users[] = "root:x:0:0:root:/root:/bin/sh\n"
                            "guest:x:1000:1000::/:/bin/sh\n"
                            "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n";
static const char groups[] = "root:x:0:\nguest:x:1000:\nnogroup:x:65534:\n";

// open_accounts opens a simulated /etc/passwd or /etc/group. For any other name it returns NOT_MINE,
// so that its caller tries another function.
long open_accounts(const char *name, int flags) {
	const char *content = !strcmp(name, "/etc/passwd") ? users : !strcmp(name, "/etc/group") ? groups : NULL;
	if (!content) return NOT_MINE;
	long fd = KERNEL(memfd_create, "accounts", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
	if (fd >= 0) KERNEL(pwrite64, fd, content, strlen(content), 0);
	return set_kind(fd, PLAIN); // records that the descriptor is an ordinary one, not simulated
}

// put_ids stores the guest's user ID at each of the addresses in places, as getresuid does.
long put_ids(const long *places, int count) {
	for (int i = 0; i < count; i++) {
		if (!places[i]) return -EFAULT;
		*(uid_t *)places[i] = GUEST_USER;
	}
	return 0;
}

// keep_ids handles calls such as setuid. It succeeds only if the call would change no ID.
long keep_ids(const long *ids, int count) {
	for (int i = 0; i < count; i++)
		if ((int)ids[i] != GUEST_USER && (int)ids[i] != -1) return -EPERM;
	return 0;
}
