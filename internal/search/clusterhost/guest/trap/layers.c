// Files that the disk lacks are read from the layers below it: virtual files, the folder of the test, and the machine.
// These layers are never changed. Before a guest changes such a file, or adds a name to such a folder, the disk gets a
// copy.
//
// KERNEL makes a real system call. OWN and is_own refer to the descriptors that this library reserves for itself. An
// entry (shown_file) has the inode number and the times that the guest sees for a file.
#include "disk.h"

static bool is_below_any(const char *name, const char *const folders[], size_t count) {
	for (size_t i = 0; i < count; i++)
		if (rest_below(name, folders[i])) return true;
	return false;
}

// is_of_kernel reports whether a name belongs to one of the kernel's file systems, and so cannot be on the disk.
bool is_of_kernel(const char *name) {
	static const char *const folders[] = {"/dev", "/proc", "/sys"};
	return is_below_any(name, folders, COUNT(folders)) && !rest_below(name, "/dev/shm");
}

// is_state reports whether a name is in a folder where the machine keeps its state, which must not make runs differ.
static bool is_state(const char *name) {
	static const char *const folders[] = {
		"/tmp", "/run", "/data", "/dev", "/var/tmp", "/var/run", "/var/lock", "/var/log", "/var/cache", "/var/spool",
		"/var/lib",
	};
	static const char *const exceptions[] = {
		"/dev/null", "/dev/zero", "/dev/full", "/dev/fd", "/dev/stdin", "/dev/stdout", "/dev/stderr", "/var/lib/gems",
	};
	return is_below_any(name, folders, COUNT(folders)) && !is_below_any(name, exceptions, COUNT(exceptions));
}

// is_state_folder reports whether a name is a folder of the machine in which a package keeps its state, as PHP does in
// /var/lib/php/sessions. A guest finds such a folder, but sees none of its files.
static bool is_state_folder(const char *name) {
	static const char *const folders[] = {"/var/lib", "/var/log", "/var/cache", "/var/spool"};
	struct stat status;
	return is_below_any(name, folders, COUNT(folders)) &&
	       !KERNEL(newfstatat, AT_FDCWD, name, &status, AT_SYMLINK_NOFOLLOW) && S_ISDIR(status.st_mode);
}

// is_installed reports whether a name is in an installation folder that the host has named. With or_above, the
// ancestors of such a folder count, too.
static bool is_installed(const char *name, bool or_above) {
	const char *folder = guest_disk->folders;
	while (*(folder += strlen(folder) + 1))
		if (rest_below(name, folder) || (or_above && rest_below(folder, name))) return true;
	return false;
}

// is_listed_from_machine reports whether a listing of a folder includes the real machine's files in that folder.
bool is_listed_from_machine(const char *name) {
	return strcmp(name, "/") && !is_of_kernel(name) && (!is_state(name) || is_installed(name, false));
}

// is_hidden_in_test reports whether a name must be hidden because only some copies of the test's folder have it.
bool is_hidden_in_test(const char *name) { return strstr(name, "__pycache__"); }

// number_in parses a name as a small number, and returns -1 for any other name.
int number_in(const char *name) {
	if (strlen(name) > 6 || name[strspn(name, "0123456789")]) return -1;
	int number = 0;
	while (*name) number = 10 * number + *name++ - '0';
	return number;
}

// descriptor_named returns the descriptor for which a name such as /dev/stdout stands, or -1.
static int descriptor_named(const char *name) {
	static const char *const streams[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
	for (size_t fd = 0; fd < COUNT(streams); fd++)
		if (!strcmp(name, streams[fd])) return fd;
	const char *digits = rest_below(name, "/dev/fd") ?: rest_below(name, OWN_DESCRIPTORS);
	return digits && *digits ? number_in(digits + 1) : -1;
}

// open_in_library opens a file whose content this preloaded library makes up, such as the list of user accounts. It
// returns NOT_MINE for any other name.
long open_in_library(const char *name, int flags) {
	long fd = open_accounts(name, flags);
	return fd == NOT_MINE ? open_virtual(name, flags) : fd;
}

// look_in looks for a path in the folder of the test or on the machine, and fills in p if it is there.
static bool look_in(struct path *p, enum layer layer, bool follows) {
	const char *name = name_of(p);
	int flags = follows ? 0 : AT_SYMLINK_NOFOLLOW;
	if (layer == IN_TEST ? KERNEL(newfstatat, OWN(TEST_FOLDER_FD), name + 1, &p->status, flags)
	                     : KERNEL(newfstatat, AT_FDCWD, name, &p->status, flags))
		return false;
	strcpy(stpcpy(p->lower, layer == IN_TEST ? TEST_FOLDER : ""), name); // fits: the disk's root is longer
	p->layer = layer;
	return true;
}

// A whiteout hides a name in the layers below the disk, after the guest has removed the file that covered the name. It
// stays for ever: if a power cut undoes the removal, the disk has the file again. A whiteout's entry has this device,
// and the hash of the name as its inode.
#define WHITEOUT_DEVICE UINT64_MAX

static uint64_t hash_text(uint64_t hash, const char *text) {
	while (*text) hash = (hash ^ (uint8_t)*text++) * 1099511628211;
	return hash;
}

void add_whiteout(const char *name) {
	guest_disk->has_whiteouts = true;
	make_entry(WHITEOUT_DEVICE, hash_text(0, name), true);
}

// has_whiteout takes an absolute folder, and a path that is relative to it.
bool has_whiteout(const char *folder, const char *name) {
	if (!guest_disk->has_whiteouts) return false;
	return find_entry(WHITEOUT_DEVICE, hash_text(hash_text(hash_text(0, folder), folder[1] ? "/" : ""), name));
}

// look_below looks for a path that the disk lacks. The kernel follows the links of these layers.
long look_below(struct path *p, bool follows) {
	const char *name = name_of(p);
	p->layer = NO_LAYER;
	if (has_whiteout("/", name + 1)) return 0;
	long fd = descriptor_named(name);
	if (fd >= 0 && follows) return is_own(fd) || find_open(p, fd) ? -ENOENT : 0;
	fd = fd >= 0 ? NOT_MINE : open_in_library(name, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		KERNEL(fstat, fd, &p->status);
		KERNEL(close, set_kind(fd, UNKNOWN));
		p->layer = IN_LIBRARY;
	}
	if (fd != NOT_MINE) return fd >= 0 || fd == -ENOENT ? 0 : fd;
	bool may_be_in_test = *guest_disk->folders && !is_of_kernel(name) && !is_hidden_in_test(name);
	if (may_be_in_test && look_in(p, IN_TEST, follows)) return 0;
	if (!is_state(name) || is_installed(name, true) || is_state_folder(name)) look_in(p, IN_MACHINE, follows);
	return 0;
}

// covered_type returns the type of the file in a lower layer that a file on the disk hides, or 0.
mode_t covered_type(struct path *p) {
	static struct path below;
	if (p->layer != IN_DISK || p->ending >= ENDS_IN_DOT) return 0;
	below.length = p->length;
	memcpy(below.text, p->text, p->length);
	long error = look_below(&below, S_ISDIR(p->status.st_mode));
	return error || below.layer == NO_LAYER ? 0 : below.status.st_mode & S_IFMT;
}

static void set_time(const char *path, int64_t time) {
	struct timespec times[2] = {timespec_of(time), timespec_of(time)};
	KERNEL(utimensat, AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW);
}

static void touch_path(const char *path) {
	struct stat status;
	if (!KERNEL(newfstatat, AT_FDCWD, path, &status, AT_SYMLINK_NOFOLLOW)) touch(shown_file_of(&status));
}

// make_folders adds the missing folders above a path to the disk.
static long make_folders(struct path *p) {
	name_of(p);
	for (char *slash = p->text + disk->root_len; slash; slash = strchr(slash + 1, '/')) {
		*slash = 0;
		long error = KERNEL(mkdirat, AT_FDCWD, p->text, 0755);
		*slash = '/';
		if (error && error != -EEXIST) return error;
	}
	return 0;
}

// finish_copy sets the times of the folders above a path, and has the host register the new files, which survive any
// power cut.
static void finish_copy(struct path *p) {
	name_of(p);
	for (char *slash = p->text + disk->root_len; slash; slash = strchr(slash + 1, '/')) {
		*slash = 0;
		set_time(p->text, wall_time());
		touch_path(p->text);
		*slash = '/';
	}
	record((struct record){.kind = BORROWED}, "", "", NULL); // asks the host to scan the disk
	await_host();
}

// prepare_folder makes sure that the disk has the folder in which a path is about to get a new name.
long prepare_folder(struct path *p) {
	if (p->fd >= 0 || is_of_kernel(name_of(p))) return -EROFS;
	if (p->has_folder) return 0;
	size_t length = p->length;
	p->length = (char *)memrchr(p->text, '/', length) - p->text;
	size_t folder_length = p->length;
	long error = look_below(p, true);
	p->text[folder_length] = '/';
	p->length = length;
	if (error || p->layer == NO_LAYER) return error ?: -ENOENT;
	if (!S_ISDIR(p->status.st_mode)) return -ENOTDIR;
	p->layer = NO_LAYER;
	if ((error = make_folders(p))) return error;
	finish_copy(p);
	p->has_folder = true;
	return 0;
}

static long copy_content(int from, const char *path, int mode) {
	long to = KERNEL(openat, AT_FDCWD, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	if (to < 0) return to;
	long copied = 1;
	while (copied > 0) copied = KERNEL(sendfile, to, from, NULL, 1 << 30);
	KERNEL(close, to);
	return copied;
}

// copy_to_disk copies a file or folder from a lower layer to the disk, unless the disk has it already.
long copy_to_disk(struct path *p) {
	if (p->layer == IN_DISK) return 0;
	bool is_folder = S_ISDIR(p->status.st_mode);
	if (p->fd >= 0 || is_of_kernel(name_of(p)) || !(is_folder || S_ISREG(p->status.st_mode))) return -EROFS;
	int mode = is_folder || (p->layer != IN_LIBRARY && p->status.st_mode & S_IXUSR) ? 0755 : 0644;
	int64_t modified = modified_time(&p->status, p->layer);
	long from = p->layer == IN_LIBRARY ? open_in_library(name_of(p), O_RDONLY | O_CLOEXEC)
	                                   : KERNEL(openat, AT_FDCWD, p->lower, O_RDONLY | O_CLOEXEC);
	if (from < 0) return from;
	long error = make_folders(p);
	if (!error) error = is_folder ? KERNEL(mkdirat, AT_FDCWD, p->text, mode) : copy_content(from, p->text, mode);
	KERNEL(close, set_kind(from, UNKNOWN));
	if (error) return error;
	set_time(p->text, modified);
	finish_copy(p);
	p->layer = IN_DISK;
	p->has_folder = true;
	error = KERNEL(newfstatat, AT_FDCWD, p->text, &p->status, AT_SYMLINK_NOFOLLOW);
	if (!error) make_entry(p->status.st_dev, p->status.st_ino, true)->is_copy = true;
	return error;
}
