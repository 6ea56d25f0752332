// What a guest learns about files from stat and similar calls. It is the same in each run, for each user, and on each
// file system. A file's layer says where it really is: on the node's disk (IN_DISK), in the test's folder (IN_TEST),
// installed on the real machine (IN_MACHINE), or made up by this library (IN_LIBRARY). A struct shown_file has what the
// guest sees of a file. KERNEL makes a real system call. find_target resolves a path into the buffer first_path, and
// on_machine returns the path on the real machine.
#include "disk.h"

#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum { BLOCK = 4096, FIRST_NUMBER = 100 };
#define OLD_TIME (1000000000 * SECOND) // for files without their own time, and the folders of a snapshot

static struct shown_file *clear_entry(struct shown_file *file) {
	*file = (struct shown_file){.device = file->device, .inode = file->inode, .next = file->next};
	return file;
}

static uint32_t *bucket_of(uint64_t device, uint64_t inode) {
	return &guest_disk->buckets[(inode + device * 1009) % FILE_BUCKETS];
}

// find_entry returns the entry of a file, which has the inode number and the times that the guest sees. It returns NULL
// if the file has no entry.
struct shown_file *find_entry(uint64_t device, uint64_t inode) {
	for (uint32_t at = *bucket_of(device, inode); at; at = guest_disk->files[at - 1].next) {
		struct shown_file *file = &guest_disk->files[at - 1];
		if (file->inode == inode && file->device == device) return file;
	}
	return NULL;
}

// make_entry returns the entry of a file, and adds one if there is none. The entry may have no inode number yet.
struct shown_file *make_entry(uint64_t device, uint64_t inode, bool has_name) {
	struct shown_file *file = find_entry(device, inode);
	if (file) return file->is_removed && has_name ? clear_entry(file) : file;
	if (guest_disk->used_files == MAX_SHOWN_FILES) {
		refuse_call(ENFILE, "more than a million files", -1, -1);
		KERNEL(exit_group, 125);
	}
	uint32_t *bucket = bucket_of(device, inode);
	file = &guest_disk->files[guest_disk->used_files++];
	*file = (struct shown_file){.device = device, .inode = inode, .next = *bucket};
	*bucket = guest_disk->used_files;
	return file;
}

// shown_file returns the entry of a file, with an inode number. Files are numbered in the order in which the guest
// first uses them.
struct shown_file *shown_file(uint64_t device, uint64_t inode, bool has_name) {
	struct shown_file *file = make_entry(device, inode, has_name);
	if (!file->number) file->number = FIRST_NUMBER + ++guest_disk->last_number;
	return file;
}

struct shown_file *shown_file_of(const struct stat *status) {
	return shown_file(status->st_dev, status->st_ino, status->st_nlink > 0);
}

// show_new_file is like shown_file_of for a file that was just created, which may reuse the inode of an earlier file.
struct shown_file *show_new_file(const struct stat *status) {
	clear_entry(make_entry(status->st_dev, status->st_ino, false));
	struct shown_file *file = shown_file_of(status);
	file->is_removed = status->st_nlink == 0;
	touch(file);
	return file;
}

// touch notes that a file has changed now. That costs no system call, and causes no event of inotify.
void touch(struct shown_file *file) {
	file->modified = file->changed = wall_time();
	file->has_time = true;
}

// touch_status notes that the attributes or the names of a file have changed now.
void touch_status(const struct stat *status) {
	make_entry(status->st_dev, status->st_ino, status->st_nlink > 0)->changed = wall_time();
}

// modified_time returns the modification time that the guest sees. Installed files keep their times, by which Python
// and Java check their caches. The times in the test's folder are hidden, because they would differ between its copies.
// On the disk, the host has set the time of each file that the guest has not changed.
int64_t modified_time(const struct stat *status, enum layer layer) {
	if (layer == IN_DISK && shown_file_of(status)->has_time) return shown_file_of(status)->modified;
	bool has_own = layer == IN_DISK || (layer == IN_MACHINE && S_ISREG(status->st_mode) && status->st_size > 0);
	return has_own ? status->st_mtim.tv_sec * SECOND + status->st_mtim.tv_nsec : OLD_TIME;
}

static mode_t shown_mode(mode_t mode, enum layer layer) {
	if (layer == IN_LIBRARY && S_ISREG(mode)) return S_IFREG | 0444;
	if (layer != IN_TEST || S_ISLNK(mode)) return mode;
	return (mode & S_IFMT) | (mode & S_IXUSR ? 0755 : 0644); // whatever the umask of the user was
}

// device_of gives /dev/shm a device of its own. MariaDB never syncs a log that it finds on the same device.
static dev_t device_of(struct path *p) {
	struct shown_file *file = shown_file_of(&p->status);
	if (p->fd < 0 && !strcmp(name_of(p), "/dev/shm")) file->is_shm = true;
	return file->is_shm ? makedev(0, 1) : makedev(8, 1);
}

static struct stat shown_status(struct path *p) {
	const struct stat *real = &p->status;
	bool is_folder = S_ISDIR(real->st_mode), is_root = p->layer == IN_MACHINE || p->layer == IN_LIBRARY;
	int64_t modified = modified_time(real, p->layer), changed = shown_file_of(real)->changed;
	struct timespec time = timespec_of(modified);
	if (time.tv_nsec < 0) time = (struct timespec){time.tv_sec - 1, time.tv_nsec + SECOND};
	off_t size = is_folder ? BLOCK : real->st_size;
	return (struct stat){
		.st_dev = device_of(p),
		.st_ino = shown_file_of(real)->number,
		.st_mode = shown_mode(real->st_mode, p->layer),
		.st_nlink = p->layer == IN_DISK && !is_folder ? real->st_nlink : p->layer != IN_DISK || real->st_nlink,
		.st_uid = is_root ? 0 : GUEST_USER,
		.st_gid = is_root ? 0 : GUEST_USER,
		.st_rdev = real->st_rdev,
		.st_size = size,
		.st_blksize = BLOCK,
		.st_blocks = (size + BLOCK - 1) / BLOCK * (BLOCK / 512),
		.st_atim = time,
		.st_mtim = time,
		.st_ctim = changed ? timespec_of(changed) : time,
	};
}

long get_status(int base, const char *text, struct stat *into, int flags) {
	long error = find_target(&first_path, base, text, flags);
	if (error || !into) return error ?: -EFAULT;
	*into = shown_status(&first_path);
	return 0;
}

long get_extended_status(int base, const char *text, int flags, void *into) {
	struct stat s;
	long error = get_status(base, text, &s, flags);
	if (error || !into) return error ?: -EFAULT;
	struct statx_timestamp time = {.tv_sec = s.st_mtim.tv_sec, .tv_nsec = s.st_mtim.tv_nsec};
	*(struct statx *)into = (struct statx){
		.stx_mask = STATX_BASIC_STATS | STATX_BTIME,
		.stx_blksize = s.st_blksize,
		.stx_nlink = s.st_nlink,
		.stx_uid = s.st_uid,
		.stx_gid = s.st_gid,
		.stx_mode = s.st_mode,
		.stx_ino = s.st_ino,
		.stx_size = s.st_size,
		.stx_blocks = s.st_blocks,
		.stx_atime = time,
		.stx_btime = time,
		.stx_ctime = {.tv_sec = s.st_ctim.tv_sec, .tv_nsec = s.st_ctim.tv_nsec},
		.stx_mtime = time,
		.stx_rdev_major = major(s.st_rdev),
		.stx_rdev_minor = minor(s.st_rdev),
		.stx_dev_major = major(s.st_dev),
		.stx_dev_minor = minor(s.st_dev),
	};
	return 0;
}

// get_file_system implements statfs. error is the result of looking for the file. The disk has 100 GiB, like the disk
// of a Go node.
long get_file_system(long error, void *into) {
	enum { BLOCKS = (100LL << 30) / BLOCK, FLAGS_ARE_VALID = 0x20 };
	if (error || !into) return error ?: -EFAULT;
	*(struct statfs *)into = (struct statfs){
		.f_type = EXT4_SUPER_MAGIC,
		.f_bsize = BLOCK,
		.f_frsize = BLOCK,
		.f_blocks = BLOCKS,
		.f_bfree = disk->full ? 0 : BLOCKS / 2,
		.f_bavail = disk->full ? 0 : BLOCKS / 2,
		.f_files = 1 << 20,
		.f_ffree = 1 << 19,
		.f_namelen = NAME_MAX,
		.f_flags = FLAGS_ARE_VALID,
	};
	return 0;
}

long check_access(int base, const char *text, int mode, int flags) {
	struct path *p = &first_path;
	if (mode & ~(R_OK | W_OK | X_OK)) return -EINVAL;
	long error = find_target(p, base, text, flags);
	if (error || mode == F_OK || S_ISLNK(p->status.st_mode)) return error;
	if (p->layer == IN_LIBRARY || p->layer == IN_DESCRIPTOR)
		return mode & X_OK && !S_ISDIR(p->status.st_mode) ? -EACCES : 0;
	if (p->layer != IN_DISK) mode &= ~W_OK; // a write would go to a copy on the node's disk
	return KERNEL(faccessat, AT_FDCWD, on_machine(p), mode);
}
