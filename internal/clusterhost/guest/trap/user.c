// The user of a guest. It is the same whoever runs the test, and has no privileges.
#include "disk.h"

#include <sys/mman.h>

static const char users[] = "root:x:0:0:root:/root:/bin/sh\n"
                            "guest:x:1000:1000::/:/bin/sh\n"
                            "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n";
static const char groups[] = "root:x:0:\nguest:x:1000:\nnogroup:x:65534:\n";

long open_accounts(const char *name, int flags) {
	const char *content = !strcmp(name, "/etc/passwd") ? users : !strcmp(name, "/etc/group") ? groups : NULL;
	if (!content) return NOT_MINE;
	long fd = KERNEL(memfd_create, "accounts", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
	if (fd >= 0) KERNEL(pwrite64, fd, content, strlen(content), 0);
	return set_kind(fd, PLAIN);
}

static long put_ids(const long *places, int count) {
	for (int i = 0; i < count; i++) {
		if (!places[i]) return -EFAULT;
		*(uid_t *)places[i] = GUEST_USER;
	}
	return 0;
}

// keep_ids succeeds if a call would change nothing.
static long keep_ids(const long *ids, int count) {
	for (int i = 0; i < count; i++)
		if ((int)ids[i] != GUEST_USER && (int)ids[i] != -1) return -EPERM;
	return 0;
}

long user_call(struct call *c) {
	switch (c->number) {
	case SYS_getuid:
	case SYS_geteuid:
	case SYS_getgid:
	case SYS_getegid:
	case SYS_setfsuid:
	case SYS_setfsgid: return GUEST_USER;
	case SYS_getresuid:
	case SYS_getresgid: return put_ids(c->a, 3);
	case SYS_getgroups: return put_ids(c->a + 1, (int)c->a[0] > 0) ?: 1;
	case SYS_setuid:
	case SYS_setgid: return keep_ids(c->a, 1);
	case SYS_setreuid:
	case SYS_setregid: return keep_ids(c->a, 2);
	case SYS_setresuid:
	case SYS_setresgid: return keep_ids(c->a, 3);
	case SYS_setgroups: return -EPERM;
	}
	return NOT_MINE;
}
