// A guest's system calls that read or change the content of a file. Each change is recorded for the host, which
// simulates the disk. KERNEL and pass make a real system call, and c->a has the arguments of the guest's call.
//
// begin_operation and end_change enclose a change during which the power may fail. The field shown of an open file has
// the inode number and the times that the guest sees, and emulated has the open flags that the kernel was not given.
#include "calls.h"

#include <linux/falloc.h>
#include <sys/uio.h>
#include <unistd.h>

enum { MAX_RECORD_DATA = 1 << 20 };

static bool is_file(int fd) { return descriptor(fd)->kind == PLAIN || descriptor(fd)->kind == ON_DISK; }

static off_t size_of(int fd) {
	struct stat status;
	return KERNEL(fstat, fd, &status) ? 0 : status.st_size;
}

static long read_random(const struct iovec *parts, int count) {
	long total = 0;
	for (int i = 0; i < count; i++) {
		fill_random(parts[i].iov_base, parts[i].iov_len);
		total += parts[i].iov_len;
	}
	return total;
}

long read_file(struct call *c, const struct iovec *parts, int count) {
	if (descriptor(c->a[0])->kind == RANDOM) return read_random(parts, count);
	if (!(disk->failing || disk->slow) || !is_disk_file(file_of(c->a[0]))) return pass(c);
	long result = disk_fails() ? -EIO : pass(c);
	delay_if_slow();
	return result;
}

// A write, or a call that copies to a file.
struct write {
	int fd;
	off_t offset; // or AT_POSITION, for the descriptor's current position
	size_t size;
	int flags; // of pwritev2
};

static bool appends(struct write w) { return file_of(w.fd)->appends || w.flags & RWF_APPEND; }

static bool grows_file(struct write w) {
	if (!w.size || appends(w)) return w.size > 0;
	off_t offset = w.offset == AT_POSITION ? KERNEL(lseek, w.fd, 0, SEEK_CUR) : w.offset;
	return offset + (off_t)w.size > size_of(w.fd);
}

// fault_of returns the error that a fault of the disk causes, or 0.
static long fault_of(struct write w) {
	if (disk_fails()) return -EIO;
	if (!disk->full || !grows_file(w)) return 0;
	disk->denied++;
	return -ENOSPC;
}

// start_of returns the offset at which some bytes were just written.
static off_t start_of(struct write w, long written) {
	if (w.offset == AT_POSITION) return KERNEL(lseek, w.fd, 0, SEEK_CUR) - written;
	return appends(w) ? size_of(w.fd) - written : w.offset;
}

// finish_write syncs what was written, if the flags ask for that. Other parts of the file are not synced.
static void finish_write(struct write w, off_t start, long written) {
	const struct open_file *f = file_of(w.fd);
	bool syncs_all = f->emulated & EMULATES_SYNC || w.flags & RWF_SYNC;
	touch(f->shown);
	if (!syncs_all && !(f->emulated & EMULATES_DSYNC) && !(w.flags & RWF_DSYNC)) return;
	struct record r = {.kind = SYNCED, .file = f->shown->inode, .offset = start, .length = written};
	r.mode = syncs_all ? SYNC_ALL : SYNC_DATA;
	record(r, "", "", NULL);
}

// record_data records the first left bytes of the buffers at part as written at offset.
static void record_data(uint64_t inode, off_t offset, const struct iovec *part, size_t left) {
	for (size_t at = 0; left > 0;) {
		size_t size = part->iov_len - at;
		if (size > left) size = left;
		if (size > MAX_RECORD_DATA) size = MAX_RECORD_DATA;
		struct record r = {.kind = WRITTEN, .file = inode, .offset = offset, .length = size, .data = size};
		if (size) record(r, "", "", (char *)part->iov_base + at);
		offset += size;
		left -= size;
		at += size;
		if (at < part->iov_len) continue;
		part++;
		at = 0;
	}
}

// print handles a write to something that is not on the disk. The power may fail at such a write, too.
static long print(struct call *c) {
	uint64_t operation = begin_operation("it prints", NO_FILE);
	long result = pass(c);
	check_power(operation);
	return result;
}

long write_file(struct call *c, const struct iovec *parts, int count, off_t offset, int flags) {
	struct write w = {.fd = c->a[0], .offset = offset, .flags = flags};
	if (!is_disk_file(file_of(w.fd))) return print(c);
	if (file_of(w.fd)->is_log) await_commit(); // lets the host delay a write to a database's commit log
	if (!file_of(w.fd)->is_writable || count < 0 || count > UIO_MAXIOV) return pass(c); // the call fails
	for (int i = 0; i < count; i++) w.size += parts[i].iov_len;
	begin_operation("a write to ", w.fd);
	long written = fault_of(w) ?: pass(c);
	if (written > 0) {
		off_t start = start_of(w, written);
		record_data(file_of(w.fd)->shown->inode, start, parts, written);
		finish_write(w, start, written);
	}
	return end_change(written);
}

long write_with_flags(struct call *c) {
	struct call unsynced = *c;
	unsynced.a[5] &= ~(RWF_SYNC | RWF_DSYNC);
	return write_file(&unsynced, (struct iovec *)c->a[1], c->a[2], c->a[3], c->a[5]);
}

// copy_data handles a call by which the kernel copies from one file to another. The host reads the result.
long copy_data(struct call *c, int from, int to, const off_t *offset, size_t size) {
	struct write w = {.fd = to, .offset = offset ? *offset : AT_POSITION, .size = size};
	if (!is_file(from) || !is_file(to)) return -EINVAL; // programs then fall back to read and write
	if (!is_disk_file(file_of(to))) return print(c);
	begin_operation("a write to ", to);
	long copied = fault_of(w) ?: pass(c);
	if (copied > 0) {
		off_t start = start_of(w, copied);
		record_from_file(file_of(to)->shown, to, start, copied);
		finish_write(w, start, copied);
	}
	return end_change(copied);
}

// copy_range implements copy_file_range. Its result does not depend on whether the two real files are on the same file
// system.
long copy_range(struct call *c) {
	int from = c->a[0], to = c->a[2];
	bool has_both = file_of(from)->layer == IN_DISK && file_of(to)->layer == IN_DISK;
	if (!has_both && file_of(from)->is_regular && file_of(to)->is_regular) return -EXDEV;
	return copy_data(c, from, to, (off_t *)c->a[3], c->a[4]);
}

// record_size records that a file has the size in its status.
void record_size(const struct stat *status) {
	touch(shown_file_of(status));
	record((struct record){.kind = RESIZED, .file = status->st_ino, .length = status->st_size}, "", "", NULL);
}

long resize_file(struct call *c) {
	struct stat status;
	if (!is_disk_file(file_of(c->a[0]))) return pass(c);
	begin_operation("a change of the size of ", c->a[0]);
	long error = pass(c) ?: KERNEL(fstat, c->a[0], &status);
	if (!error) record_size(&status);
	return end_change(error);
}

long resize_path(const char *text, off_t size) {
	struct path *p = &first_path;
	if (size < 0) return -EINVAL;
	long error = find_existing(p, AT_FDCWD, text, FOLLOW);
	if (!error && !S_ISREG(p->status.st_mode)) error = S_ISDIR(p->status.st_mode) ? -EISDIR : -EINVAL;
	if (error || (error = copy_to_disk(p))) return error;
	begin_operation("a change of the size of ", p->fd);
	p->status.st_size = size;
	if (!(error = KERNEL(truncate, on_machine(p), size))) record_size(&p->status);
	return end_change(error);
}

// allocate implements fallocate, for the modes that do not move data.
long allocate(struct call *c) {
	enum { ZEROES = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE };
	int fd = c->a[0], mode = c->a[1];
	struct stat status;
	if (!is_disk_file(file_of(fd))) return pass(c);
	if (mode & ~(ZEROES | FALLOC_FL_KEEP_SIZE)) return -EOPNOTSUPP;
	struct write w = {.fd = fd, .offset = c->a[2], .size = mode & FALLOC_FL_PUNCH_HOLE ? 0 : c->a[3]};
	begin_operation("a change of the size of ", fd);
	long error = fault_of(w) ?: pass(c) ?: KERNEL(fstat, fd, &status);
	if (!error) record_size(&status);
	if (!error && mode & ZEROES) record_from_file(file_of(fd)->shown, fd, c->a[2], c->a[3]);
	return end_change(error);
}

// seek implements lseek. It shows no holes, since they differ between file systems.
long seek(struct call *c) {
	int fd = c->a[0], whence = c->a[2];
	if ((whence != SEEK_DATA && whence != SEEK_HOLE) || !file_of(fd)->is_regular) return pass(c);
	off_t size = size_of(fd);
	if (c->a[1] < 0 || c->a[1] >= size) return -ENXIO;
	return KERNEL(lseek, fd, whence == SEEK_DATA ? c->a[1] : size, SEEK_SET);
}
