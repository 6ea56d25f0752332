// Syncs, and files that a guest changes through mapped memory. The host finds such changes by reading the file: when it
// is synced, and when the power fails. A shown_file is the entry with the inode number and the times of a file as the
// guest sees them. KERNEL makes a real system call, which is not intercepted.
//
// The disk's cut_ fields schedule a power cut: at the operation number cut_at (after its effect if cut_after is set),
// before the sync number cut_sync, or cut_later operations after the sync number fail_sync, which fails.
#include "calls.h"

#include <sys/mman.h>

// begin_sync counts a sync as a moment at which the power may fail, and returns its number; see begin_operation in
// disk.c.
static uint64_t begin_sync(const char *what, int fd) {
	if (disk->cut_sync == disk->syncs + 1) {
		disk->cut_at = disk->operations + 1;
		disk->cut_after = false;
	}
	return begin_operation(what, fd);
}

// finish_sync takes time, in which other tasks run. What they write meanwhile is not synced.
static long finish_sync(struct record r) {
	if (!guest_disk->instant_syncs) delay(disk->sync_time);
	delay_if_slow();
	bool fails = ++disk->syncs == disk->fail_sync;
	if (fails) disk->failed++;
	if (fails && disk->cut_later) disk->cut_at = disk->operations + disk->cut_later;
	if (!fails && r.kind == SYNCED) fails = disk_fails();
	if (fails) r.mode = SYNC_FAILED;
	record(r, "", "", NULL);
	check_power(r.number);
	return fails ? -EIO : 0;
}

// sync_part syncs a part of a file. fd is an open descriptor of the file, or 0.
static long sync_part(const struct shown_file *file, int fd, uint64_t offset, uint64_t length, int mode) {
	struct record r = {.kind = SYNCED, .file = file->inode, .offset = offset, .length = length, .mode = mode};
	r.number = fd ? begin_sync("a sync of ", fd) : begin_sync("a sync of a mapped file", NO_FILE);
	if (file->is_mapped) record_from_file(file, fd, offset, length);
	return finish_sync(r);
}

long sync_file(int fd, int mode) {
	const struct open_file *f = file_of(fd);
	if (f->layer == IN_DISK) return sync_part(f->shown, fd, 0, WHOLE_FILE, mode);
	struct stat status;
	long error = KERNEL(fstat, fd, &status);
	if (error || !S_ISDIR(status.st_mode)) return error ?: S_ISREG(status.st_mode) ? 0 : -EINVAL;
	// first_path is a global buffer. The disk may have got a copy of the folder since it was opened.
	struct path *p = &first_path;
	if (find_existing(p, fd, ".", FOLLOW) || p->layer != IN_DISK) return 0;
	return sync_part(shown_file_of(&p->status), fd, 0, WHOLE_FILE, mode);
}

long sync_disk(void) {
	struct record r = {.kind = ALL_SYNCED, .number = begin_sync("a sync of all files", NO_FILE)};
	for (uint32_t i = 0; guest_disk->has_maps && i < guest_disk->used_files; i++) {
		const struct shown_file *file = &guest_disk->files[i];
		if (file->is_mapped && !file->is_removed) record_from_file(file, 0, 0, WHOLE_FILE);
	}
	return finish_sync(r);
}

// prepare_mapping is called before mmap. It notes a mapping that is or may become a way to change a file on the disk.
long prepare_mapping(struct call *c) {
	int protection = c->a[2], flags = c->a[3], fd = c->a[4];
	if (flags & MAP_ANONYMOUS || !(flags & MAP_SHARED)) return 0;
	if (flags & MAP_SYNC) return -EOPNOTSUPP; // the disk is not persistent memory
	const struct open_file *f = file_of(fd);
	struct stat status;
	if (!is_disk_file(f) || !f->is_writable || KERNEL(fstat, fd, &status)) return 0;
	if (protection & PROT_WRITE) touch(f->shown);
	else f->shown->modified = modified_time(&status, IN_DISK);
	f->shown->has_time = true; // keep the simulated time: the kernel sets the real time at the first write to a page
	if (!f->shown->is_mapped) record((struct record){.kind = CHANGED, .file = f->shown->inode}, "", "", NULL);
	f->shown->is_mapped = true;
	guest_disk->has_maps = true;
	return 0;
}

// A line of /proc/self/maps. Mappings are read from there because the kernel keeps that list correct through each
// munmap, mremap and fork.
struct mapping {
	uint64_t start, end, offset, inode;
	bool is_shared;
};

// take_number parses a number, and advances text past it and past the character that follows it.
static uint64_t take_number(const char **text, unsigned base) {
	static const char digits[] = "0123456789abcdef";
	uint64_t number = 0;
	for (const char *digit; (digit = memchr(digits, *(*text)++, base));) number = number * base + (digit - digits);
	return number;
}

static struct mapping parse_mapping(const char *line) {
	struct mapping m;
	m.start = take_number(&line, 16);
	m.end = take_number(&line, 16);
	m.is_shared = line[3] == 's';
	line += strlen("rw-s ");
	m.offset = take_number(&line, 16);
	line = strchr(line, ' ') + 1; // the device
	m.inode = take_number(&line, 10);
	return m;
}

// find_mapping finds the first mapping that ends after an address.
static long find_mapping(uint64_t address, struct mapping *found) {
	static char text[4096];
	char line[128];
	size_t length = 0;
	long fd = KERNEL(openat, AT_FDCWD, "/proc/self/maps", O_RDONLY | O_CLOEXEC), size;
	if (fd < 0) return fd;
	found->end = 0;
	while (found->end <= address && (size = KERNEL(read, fd, text, sizeof text)) > 0) {
		for (long i = 0; i < size && found->end <= address; i++) {
			if (length < sizeof line - 1) line[length++] = text[i];
			if (text[i] != '\n') continue;
			line[length] = 0;
			length = 0;
			*found = parse_mapping(line);
		}
	}
	KERNEL(close, fd);
	return found->end > address ? 0 : -ENOMEM;
}

static const struct shown_file *mapped_file(uint64_t inode) {
	for (uint32_t i = 0; i < guest_disk->used_files; i++)
		if (guest_disk->files[i].is_mapped && guest_disk->files[i].inode == inode) return &guest_disk->files[i];
	return NULL;
}

long sync_memory(uint64_t address, uint64_t length, int flags) {
	if (flags & MS_SYNC && flags & MS_ASYNC) return -EINVAL;
	long error = KERNEL(msync, address, length, flags & ~MS_SYNC); // the kernel only checks the arguments
	if (!(flags & MS_SYNC) || !guest_disk->has_maps) return error;
	struct mapping m;
	for (uint64_t end = address + length; !error && address < end; address = m.end) {
		if ((error = find_mapping(address, &m))) break;
		const struct shown_file *file = m.is_shared ? mapped_file(m.inode) : NULL;
		uint64_t size = (end < m.end ? end : m.end) - address;
		if (file) error = sync_part(file, 0, m.offset + address - m.start, size, SYNC_DATA);
	}
	return error;
}

long check_descriptor(int fd) { return KERNEL(fcntl, fd, F_GETFD) < 0 ? -EBADF : 0; }
