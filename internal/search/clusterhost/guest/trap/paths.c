// The paths of a guest. Each is resolved here, one name at a time, as the kernel would do it after chroot. The kernel
// then gets a path without links and without "..", which cannot lead out of the disk.
//
// The guest's file system has layers, like overlayfs. The top layer is the disk, a real folder that the guest sees as
// its root. A file that the disk lacks is looked up in the lower layers (look_below): the folder of the test, and then
// the real machine. KERNEL makes a real system call, and returns an error as a negative number. See disk.h.
#include "disk.h"

enum { MAX_LINKS = 40 };

struct path first_path, second_path; // buffers for the path arguments of a system call

// The path components that are left to resolve are kept at the end of this buffer.
static char pending[2 * PATH_MAX], *next;
static char link_text[PATH_MAX];

// rest_below returns what follows a folder in a path, which is empty or begins with a slash, or else NULL.
const char *rest_below(const char *path, const char *folder) {
	size_t length = strlen(folder);
	if (!length || strncmp(path, folder, length) || (path[length] && path[length] != '/')) return NULL;
	return path + length;
}

// guest_name returns the name that the guest has for a real path, and says in which layer that path is.
const char *guest_name(const char *real, enum layer *layer) {
	const char *rest = rest_below(real, disk->root);
	*layer = IN_DISK;
	if (!rest) {
		rest = rest_below(real, guest_disk->folders);
		*layer = rest ? IN_TEST : IN_MACHINE;
	}
	if (!rest) return rest_below(real, "/proc") && !strcmp(strrchr(real, '/'), "/fd") ? OWN_DESCRIPTORS : real;
	return *rest ? rest : "/";
}

static void put_descriptor_path(char *into, int fd) {
	char digits[12] = {0}, *first = digits + sizeof digits - 1;
	for (unsigned left = fd; left || !*first; left /= 10) *--first = '0' + left % 10;
	strcpy(stpcpy(into, "/proc/self/fd/"), first);
}

// real_path_of finds the real path of the file that a descriptor has open, or of the working folder for AT_FDCWD.
long real_path_of(int fd, char into[PATH_MAX]) {
	char link[32];
	if (fd == AT_FDCWD) {
		long size = KERNEL(getcwd, into, PATH_MAX);
		return size < 0 ? size : 0;
	}
	put_descriptor_path(link, fd);
	long length = KERNEL(readlinkat, AT_FDCWD, link, into, PATH_MAX - 1);
	if (length < 0) return length == -ENOENT ? -EBADF : length;
	into[length] = 0;
	return 0;
}

static const char *with_ending(struct path *p, const char *ending) {
	strcpy(p->text + p->length, ending);
	return p->text;
}

// name_of returns the absolute path that the guest has for a file. It is valid until the next call of on_disk.
const char *name_of(struct path *p) {
	return with_ending(p, p->length == disk->root_len ? "/" : "") + disk->root_len;
}

// on_disk returns the path for a call that changes the disk. It keeps an ending such as "/" or "/.", so that the kernel
// returns the right error.
const char *on_disk(struct path *p) {
	return with_ending(p, p->ending == ENDS_IN_NAME ? "" : p->ending == ENDS_IN_SLASH ? "/" : "/.");
}

// on_machine returns the real path from which a file is read, in whichever layer it is.
const char *on_machine(struct path *p) { return p->layer == IN_DISK && p->fd < 0 ? on_disk(p) : p->lower; }

static void begin_at_root(struct path *p) {
	p->length = disk->root_len;
	p->layer = IN_DISK;
	p->ending = ENDS_IN_ROOT;
	p->status.st_mode = S_IFDIR;
}

// insert puts a path before the components that are left to resolve.
static long insert(struct path *p, const char *path) {
	const char *rest = rest_below(path, disk->root); // Go nodes store link targets with the disk's real root
	if (rest) path = *rest ? rest : "/";
	size_t length = strlen(path);
	if (length > (size_t)(next - pending)) return -ENAMETOOLONG;
	next = memcpy(next - length, path, length);
	if (*path == '/') begin_at_root(p);
	return 0;
}

// begin starts to resolve text, at the root if it is absolute, and otherwise at the folder that base has open.
static long begin(struct path *p, int base, const char *text) {
	if (!text) return -EFAULT;
	if (!*text) return -ENOENT;
	if (strnlen(text, PATH_MAX) == PATH_MAX) return -ENAMETOOLONG;
	p->fd = -1;
	p->has_folder = true;
	memcpy(p->text, disk->root, disk->root_len);
	next = pending + sizeof pending - 1;
	long error = insert(p, text);
	if (error || *text == '/') return error;
	if ((error = real_path_of(base, link_text))) return error;
	if (*link_text != '/') return -ENOTDIR;
	if (base != AT_FDCWD && file_of(base)->is_regular) return -ENOTDIR;
	enum layer layer;
	const char *folder = guest_name(link_text, &layer);
	if (layer != IN_DISK) return insert(p, "/") ?: insert(p, folder); // the disk may have a link there
	begin_at_root(p);
	p->length = stpcpy(p->text, link_text) - p->text;
	return 0;
}

static long push(struct path *p, const char *name, size_t length) {
	if (length > NAME_MAX || p->length + length + sizeof "//." > PATH_MAX) return -ENAMETOOLONG;
	p->text[p->length] = '/';
	memcpy(p->text + p->length + 1, name, length);
	p->length += 1 + length;
	return 0;
}

static void pop(struct path *p) {
	if (p->length > disk->root_len) p->length = (char *)memrchr(p->text, '/', p->length) - p->text;
}

static long look_on_disk(struct path *p) {
	long error = KERNEL(newfstatat, AT_FDCWD, with_ending(p, ""), &p->status, AT_SYMLINK_NOFOLLOW);
	p->layer = error ? NO_LAYER : IN_DISK;
	return error == -ENOENT ? 0 : error;
}

// follow_link replaces the last name, which is a link on the disk, by its target.
static long follow_link(struct path *p) {
	long length = KERNEL(readlinkat, AT_FDCWD, with_ending(p, ""), link_text, PATH_MAX - 1);
	if (length < 0) return length;
	link_text[length] = 0;
	pop(p);
	p->status.st_mode = S_IFDIR;
	return insert(p, link_text);
}

// leave_lower_folder resolves ".." after a folder that exists only in a lower layer. It asks the kernel for the real
// parent, because the kernel may have followed links on the way to that folder.
static long leave_lower_folder(struct path *p, enum layer layer) {
	long fd = KERNEL(openat, AT_FDCWD, p->lower, O_PATH | O_CLOEXEC);
	if (fd < 0) return fd;
	long error = real_path_of(fd, link_text);
	KERNEL(close, fd);
	if (error) return error;
	strrchr(link_text, '/')[1] = 0;
	return insert(p, ".") ?: insert(p, layer == IN_TEST ? guest_name(link_text, &layer) : link_text);
}

// take_dots handles the name "." or "..".
static long take_dots(struct path *p, bool goes_up, int *links) {
	bool is_on_disk = p->layer == IN_DISK;
	long error = is_on_disk ? 0 : look_below(p, true);
	if (error || p->layer == NO_LAYER) return error ?: -ENOENT;
	if (!S_ISDIR(p->status.st_mode)) return -ENOTDIR;
	enum layer layer = p->layer;
	p->layer = is_on_disk ? IN_DISK : NO_LAYER;
	p->ending = goes_up ? ENDS_IN_DOTS : ENDS_IN_DOT;
	if (!goes_up) return 0;
	if (layer == IN_TEST || layer == IN_MACHINE) return ++*links > MAX_LINKS ? -ELOOP : leave_lower_folder(p, layer);
	pop(p);
	return look_on_disk(p);
}

// follows_last reports whether to follow a link that is the last component of a path.
static bool follows_last(enum last_link last, bool has_slash) {
	return last == FOLLOW || last == (has_slash ? FOLLOW_IF_SLASH : FOLLOW_UNLESS_SLASH);
}

// take_name handles a component that was just appended to the path.
static long take_name(struct path *p, enum last_link last, int *links) {
	bool is_last = !next[strspn(next, "/")];
	p->ending = *next ? ENDS_IN_SLASH : ENDS_IN_NAME;
	p->has_folder = p->layer == IN_DISK;
	if (!p->has_folder) return 0;
	long error = look_on_disk(p);
	if (error || p->layer != IN_DISK || !S_ISLNK(p->status.st_mode)) return error;
	if (is_last && !follows_last(last, *next)) return 0;
	return ++*links > MAX_LINKS ? -ELOOP : follow_link(p);
}

// find_path resolves a path, which begins at the folder base if it is relative. A missing file is not an error.
long find_path(struct path *p, int base, const char *text, enum last_link last) {
	long error = begin(p, base, text);
	for (int links = 0; !error;) {
		const char *name = next + strspn(next, "/");
		size_t length = strcspn(name, "/");
		if (!length) break;
		next = (char *)name + length;
		if (length <= 2 && !strncmp(name, "..", length)) error = take_dots(p, length == 2, &links);
		else error = push(p, name, length) ?: take_name(p, last, &links);
	}
	if (!error && p->layer == IN_DISK && p->ending >= ENDS_IN_DOT) error = look_on_disk(p);
	if (error || p->layer == IN_DISK) return error;
	return look_below(p, p->ending >= ENDS_IN_DOT || follows_last(last, p->ending == ENDS_IN_SLASH));
}

// find_existing is like find_path, for a file that must exist.
long find_existing(struct path *p, int base, const char *text, enum last_link last) {
	long error = find_path(p, base, text, last);
	if (error || p->layer == NO_LAYER) return error ?: -ENOENT;
	return p->ending == ENDS_IN_SLASH && !S_ISDIR(p->status.st_mode) ? -ENOTDIR : 0;
}

// find_open sets p to the file that a descriptor has open.
long find_open(struct path *p, int fd) {
	long error = KERNEL(fstat, fd, &p->status);
	if (error) return error;
	p->fd = fd;
	p->layer = file_of(fd)->layer;
	put_descriptor_path(p->lower, fd);
	return 0;
}

// find_target is like find_existing, for a call with the flags AT_EMPTY_PATH and AT_SYMLINK_NOFOLLOW.
long find_target(struct path *p, int base, const char *text, int flags) {
	if (flags & AT_EMPTY_PATH && (!text || !*text)) {
		if (base != AT_FDCWD) return find_open(p, base);
		text = ".";
	}
	return find_existing(p, base, text, flags & AT_SYMLINK_NOFOLLOW ? FOLLOW_IF_SLASH : FOLLOW);
}

long real_path(const char *path, char into[PATH_MAX]) {
	long error = find_existing(&first_path, AT_FDCWD, path, FOLLOW);
	if (error) return error;
	if (first_path.layer == IN_LIBRARY) return -EACCES;
	strcpy(into, on_machine(&first_path));
	return 0;
}
