// A guest's memory is not simulated. But System V segments of shared memory would outlive a guest that is killed, so
// they are emulated by shared mappings, which only the creating process and its children know.
#include "calls.h"

#include <sys/mman.h>
#include <sys/shm.h>

static struct segment {
	long address;
	size_t size;
	key_t key;
} segments[32];

static struct segment *segment_of(int id) {
	return id >= 0 && id < (int)COUNT(segments) && segments[id].address ? &segments[id] : NULL;
}

// get_segment implements shmget.
long get_segment(key_t key, size_t size, int flags) {
	int unused = -1;
	for (int id = COUNT(segments) - 1; id >= 0; id--) {
		if (!segment_of(id)) unused = id;
		else if (key != IPC_PRIVATE && segments[id].key == key) return flags & IPC_EXCL ? -EEXIST : id;
	}
	if (key != IPC_PRIVATE && !(flags & IPC_CREAT)) return -ENOENT;
	if (unused < 0) return refuse_call(ENOSPC, "more segments of shared memory than", COUNT(segments), -1);
	long address = KERNEL(mmap, 0, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (address < 0) return address;
	segments[unused] = (struct segment){address, size, key};
	return unused;
}

// control_segment implements shmctl. It keeps the mapping of a segment that is removed, because the segment may still
// be attached.
long control_segment(int id, int command, struct shmid_ds *status) {
	struct segment *s = segment_of(id);
	if (!s) return -EINVAL;
	if (command == IPC_RMID) *s = (struct segment){0};
	else if (command == IPC_STAT) *status = (struct shmid_ds){.shm_segsz = s->size, .shm_nattch = 1};
	else return refuse_call(EINVAL, "shmctl command", command, -1);
	return 0;
}

// attach_segment implements shmat.
long attach_segment(int id, long address) {
	if (address) return refuse_call(EINVAL, "shmat at a given address", -1, -1);
	return segment_of(id) ? segment_of(id)->address : -EINVAL;
}

// advise_memory implements madvise. For MADV_FREE it frees the pages at once, because the moment at which the kernel
// would free them varies between runs.
long advise_memory(struct call *c) {
#ifdef __aarch64__
	// Where MADV_FREE works, Redis looks for a kernel bug in /proc/self/smaps, and exits if that file is missing.
	if ((int)c->a[2] == MADV_FREE) return -EINVAL; // as before Linux 4.5
#endif
	if ((int)c->a[2] == MADV_FREE) c->a[2] = MADV_DONTNEED;
	return pass(c); // makes the real system call, with the arguments c->a
}

// get_residence implements mincore. All pages seem to be in memory.
long get_residence(struct call *c) {
	long error = pass(c);
	if (!error) memset((void *)c->a[2], 1, (c->a[1] + page_size - 1) / page_size);
	return error;
}
