// The command sequences for guests runs generated sequences of calls on files, and prints what came of each.
//
//	sequences files natively|simulated FILE
//	sequences kept
//
// FILE has a line "S NUMBER SYNCS_ALL" for each sequence, and a line "C KIND PATH PATH NUMBER..." for each call.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ONE(...) one((long[]){__VA_ARGS__}, COUNT(((long[]){__VA_ARGS__})))

enum { NUMBERS = 12, MAX_FILES = 128, MAX_SIZE = 270000, CONTENT = 1, ATTRIBUTES = 2 };
static const char attribute[] = "user.sum";

static bool natively, syncs_all;
static int files[MAX_FILES], file_count;

// The raw material of the current call, and the arguments and results that it has shown.
static char paths[2][64], shown[4096];
static int numbers[NUMBERS], used_numbers, used_paths;
static char results[4096];
#define SHOW(text, ...) sprintf(text + strlen(text), __VA_ARGS__)

static void check(bool ok) {
	if (ok) return;
	printf("unexpected after (%s): %m\n", shown);
	exit(1);
}

static long one(const long *values, size_t count) {
	long value = values[numbers[used_numbers++] % count];
	SHOW(shown, " %ld", value);
	return value;
}

static struct stat status_of(int fd) {
	struct stat s;
	check(!fstatat(fd, "", &s, AT_EMPTY_PATH));
	return s;
}

static bool is_usable_folder(int fd) { return S_ISDIR(status_of(fd).st_mode) && status_of(fd).st_nlink > 0; }

// path takes the next path. Relative ones fail in a removed working folder on a node, so it leaves such a folder.
static const char *path(void) {
	char working[PATH_MAX];
	if (!getcwd(working, sizeof working)) check(!chdir("/"));
	SHOW(shown, " %s", paths[used_paths]);
	return paths[used_paths++];
}

static int file(void) {
	int i = numbers[used_numbers++] % file_count;
	SHOW(shown, " #%d", i);
	return files[i];
}

static int folder(void) {
	int fd = file();
	return is_usable_folder(fd) ? fd : AT_FDCWD;
}

static off_t offset(void) { return ONE(0, 1, 100, 4095, 4096, 10000); }
static size_t size(void) { return ONE(1, 0, 7, 7, 100, 100, 512, 512, 4096, 4096, 5000, 5000, 9000, 9000, MAX_SIZE); }

// data returns bytes that differ from those before.
static uint8_t written;
static char *data(size_t length) {
	static char bytes[MAX_SIZE];
	written++;
	for (size_t i = 0; i < length; i++) bytes[i] = written + i % 7;
	return bytes;
}

static uint32_t digest(uint32_t hash, const char *bytes, long length) {
	for (long i = 0; i < length; i++) hash = (hash ^ (uint8_t)bytes[i]) * 16777619 + 1;
	return hash;
}

// ---- What may be lost.

static struct unsynced {
	ino_t inode;
	int parts;
} unsynced[1024];

static int *unsynced_parts(ino_t inode) {
	struct unsynced *u = unsynced;
	while (u->inode && u->inode != inode) u++;
	u->inode = inode;
	return &u->parts;
}

static int changed(int fd, int part) {
	*unsynced_parts(status_of(fd).st_ino) |= part;
	return fd;
}

static const char *changed_path(const char *name, int part) {
	struct stat s;
	if (!stat(name, &s)) *unsynced_parts(s.st_ino) |= part;
	return name;
}

// writing is called before a write, which is synced if the file was opened so.
static int writing(int fd) { return fcntl(fd, F_GETFL) & O_DSYNC ? fd : changed(fd, CONTENT); }

// ---- The steps. Each returns the result of its call.

static long keep(int fd) {
	if (fd >= 0) files[file_count++] = fd;
	return fd < 0 ? -1 : 0;
}

static long show_status(long result, const struct stat *s) {
	if (!result) SHOW(results, "%o ", s->st_mode);
	if (!result && !S_ISDIR(s->st_mode)) SHOW(results, "%ld %ld ", (long)s->st_size, (long)s->st_nlink);
	if (!result) SHOW(results, "%s ", s->st_ino == status_of(files[0]).st_ino ? "same" : "other");
	return result;
}

static long show_data(long length, const char *bytes) {
	SHOW(results, "%x ", digest(0, bytes, length));
	return length;
}

static long step_mkdirat(void) {
	int base = folder();
	return mkdirat(base, path(), 0750);
}

static long step_symlinkat(void) {
	const char *target = path();
	int base = folder();
	return symlinkat(target, base, path());
}

static long step_linkat(void) {
	int from = folder(), to = folder(), flags = ONE(0, AT_SYMLINK_FOLLOW);
	const char *first = path(), *second = path();
	return linkat(from, first, to, second, flags);
}

static long step_link_descriptor(void) {
	int fd = file();
	return linkat(fd, "", AT_FDCWD, path(), AT_EMPTY_PATH);
}

static long step_renameat2(void) {
	int from = folder(), to = folder(), flags = ONE(0, 0, RENAME_NOREPLACE, RENAME_EXCHANGE);
	const char *first = path(), *second = path();
	return renameat2(from, first, to, second, flags);
}

static long step_rename(void) {
	const char *first = path(), *second = path();
	return rename(first, second);
}

static long step_unlinkat(void) {
	int base = folder(), flags = ONE(0, AT_REMOVEDIR);
	return unlinkat(base, path(), flags);
}

static long step_remove(void) { return remove(path()); }

static long step_truncate(void) {
	const char *name = changed_path(path(), CONTENT);
	return truncate(name, offset());
}

static long step_chmod(void) {
	const char *name = changed_path(path(), ATTRIBUTES);
	return chmod(name, ONE(0700, 0751, 0777));
}

static long step_utimensat(void) {
	struct timespec time = {ONE(1, 2000000000), 5}, times[2] = {time, time};
	struct stat s;
	int flags = ONE(0, AT_SYMLINK_NOFOLLOW);
	const char *name = path();
	if (utimensat(AT_FDCWD, name, times, flags) || fstatat(AT_FDCWD, name, &s, flags)) return -1;
	SHOW(results, "%ld.%ld ", (long)s.st_mtim.tv_sec, s.st_mtim.tv_nsec);
	return 0;
}

static long step_setxattr(void) {
	const char *name = changed_path(path(), ATTRIBUTES);
	int flags = ONE(0, XATTR_CREATE, XATTR_REPLACE);
	return (ONE(0, 1) ? lsetxattr : setxattr)(name, attribute, data(4), 4, flags);
}

static long step_removexattr(void) { return removexattr(changed_path(path(), ATTRIBUTES), attribute); }

static long step_chdir(void) {
	char working[PATH_MAX];
	if ((ONE(0, 1) ? fchdir(file()) : chdir(path())) || !getcwd(working, sizeof working)) return -1;
	SHOW(results, "%s ", working);
	return 0;
}

static long step_fstatat(void) {
	struct stat s;
	int base = folder(), flags = ONE(0, AT_SYMLINK_NOFOLLOW);
	return show_status(fstatat(base, path(), &s, flags), &s);
}

static long step_statx(void) {
	struct statx x = {0};
	int base = folder(), flags = ONE(0, AT_SYMLINK_NOFOLLOW);
	long result = statx(base, path(), flags, STATX_BASIC_STATS, &x);
	struct stat s = {.st_mode = x.stx_mode, .st_size = x.stx_size, .st_nlink = x.stx_nlink, .st_ino = x.stx_ino};
	return show_status(result, &s);
}

static long step_fstat(void) {
	struct stat s;
	return show_status(fstat(file(), &s), &s);
}

static long step_access(void) {
	int mode = ONE(F_OK, X_OK, W_OK);
	return access(path(), mode);
}

static long step_readlink(void) {
	char target[PATH_MAX];
	int room = ONE(2, sizeof target), length = readlink(path(), target, room);
	if (length > 0) SHOW(results, "%.*s ", length, target);
	return length;
}

static long step_realpath(void) {
	char resolved[PATH_MAX];
	if (!realpath(path(), resolved)) return -1;
	SHOW(results, "%s ", resolved);
	return 0;
}

// step_getdents reads one name at a time, and shows them as a set.
static long step_getdents(void) {
	int fd = open(path(), O_RDONLY | O_DIRECTORY);
	if (fd < 0) return -1;
	union {
		struct dirent64 entry;
		char room[32];
	} u;
	int types[3] = {0}, dots = 0;
	long length;
	while ((length = syscall(SYS_getdents64, fd, &u, sizeof u.room)) > 0) {
		if (u.entry.d_name[0] == '.') dots++;
		else if (!u.entry.d_name[1]) types[u.entry.d_name[0] - 'a'] += u.entry.d_type;
	}
	SHOW(results, "%d %d %d %d ", dots, types[0], types[1], types[2]);
	return close(fd) ?: length;
}

static long step_openat(void) {
	int base = folder(), flags = ONE(O_RDWR, O_RDWR, O_WRONLY, O_RDONLY);
	flags |= ONE(O_CREAT, O_CREAT, 0, O_CREAT | O_EXCL);
	flags |= ONE(0, 0, O_APPEND, O_TRUNC, O_NOFOLLOW);
	flags |= ONE(0, O_SYNC, O_DSYNC);
	int fd = openat(base, path(), flags, 0640);
	return keep(fd >= 0 && flags & O_TRUNC ? changed(fd, CONTENT) : fd);
}

static long step_open(void) { return keep(open(path(), O_RDONLY)); }

static long step_open_nameless(void) {
	int flags = O_RDWR | O_TMPFILE | ONE(0, O_SYNC);
	return keep(open(path(), flags, 0600));
}

static long step_dup(void) { return keep(dup(file())); }
static long step_close(void) { return file_count > 1 ? close(files[--file_count]) : 0; }

static long step_fcntl(void) {
	int fd = file();
	if (fcntl(fd, F_SETFL, ONE(0, O_APPEND))) return -1;
	return fcntl(fd, F_GETFL) & (O_ACCMODE | O_APPEND | O_SYNC);
}

static long step_flock(void) {
	int fd = file();
	return flock(fd, ONE(LOCK_EX, LOCK_SH, LOCK_UN) | LOCK_NB);
}

// step_lock_range also shows whether another lock is in the way. Those of the process conflict with those of its files.
static long step_lock_range(void) {
	int fd = file();
	struct flock wanted = {.l_type = ONE(F_WRLCK, F_RDLCK, F_UNLCK)};
	wanted.l_start = offset();
	wanted.l_len = size();
	struct flock found = {.l_type = F_WRLCK, .l_start = wanted.l_start, .l_len = wanted.l_len};
	if (fcntl(fd, F_OFD_GETLK, &found)) return -1;
	SHOW(results, "%s ", found.l_type == F_UNLCK ? "free" : "held");
	return fcntl(fd, ONE(F_SETLK, F_OFD_SETLK), &wanted);
}

static long step_lseek(void) {
	int fd = file(), whence = ONE(SEEK_SET, SEEK_CUR);
	return lseek(fd, offset(), whence);
}

static long step_read(void) {
	static char bytes[MAX_SIZE];
	int fd = file();
	size_t length = size();
	return show_data(ONE(0, 1) ? pread(fd, bytes, length, offset()) : read(fd, bytes, length), bytes);
}

static long step_write(void) {
	int fd = writing(file());
	size_t length = size();
	return ONE(0, 1) ? pwrite(fd, data(length), length, offset()) : write(fd, data(length), length);
}

static long step_pwritev2(void) {
	int fd = file(), flags = ONE(0, RWF_APPEND, RWF_DSYNC, RWF_SYNC, RWF_APPEND | RWF_DSYNC);
	size_t length = size();
	struct iovec parts[] = {{data(length), length}, {"", 0}, {"end", 3}};
	if (!(flags & (RWF_DSYNC | RWF_SYNC))) writing(fd);
	return ONE(0, 1) ? pwritev2(fd, parts, 3, offset() - 1, flags) : writev(writing(fd), parts, 3);
}

static long step_copy(void) {
	int from = file(), to = writing(file());
	off_t at = offset(), target = offset();
	size_t length = size();
	if (status_of(from).st_ino == status_of(to).st_ino) return 0; // what that reads depends on the kernel's buffers
	int route = ONE(0, 1, 2);
	if (!route) return sendfile(to, from, &at, length);
	return copy_file_range(from, &at, to, route == 1 ? &target : NULL, length, 0);
}

static long step_ftruncate(void) {
	int fd = changed(file(), CONTENT);
	return ftruncate(fd, offset());
}

static long step_fallocate(void) {
	int fd = changed(file(), CONTENT);
	int mode = ONE(0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE, FALLOC_FL_ZERO_RANGE);
	off_t at = offset();
	return fallocate(fd, mode, at, size());
}

static long step_fchmod(void) {
	int fd = changed(file(), ATTRIBUTES);
	return fchmod(fd, ONE(0700, 0711));
}

static long step_fsetxattr(void) { return fsetxattr(changed(file(), ATTRIBUTES), attribute, data(9), 9, 0); }

// sync_file takes one of the routes that there are. Natively, the last two would wait for all files of the machine.
static long sync_file(int fd) {
	enum { FDATASYNC, FSYNC, SYNCFS, SYNC };
	int route = ONE(FDATASYNC, FSYNC, SYNCFS, SYNC);
	*unsynced_parts(status_of(fd).st_ino) &= route == FDATASYNC ? ATTRIBUTES : 0;
	if (route == FDATASYNC) return fdatasync(fd);
	if (route == FSYNC || natively || !syncs_all) return fsync(fd);
	memset(unsynced, 0, sizeof unsynced);
	if (route == SYNCFS) return syncfs(fd);
	sync();
	return 0;
}

static long step_sync(void) { return sync_file(file()); }

// step_mmap changes a file through memory, and may sync it before or after that is unmapped.
static long step_mmap(void) {
	int fd = file();
	off_t end = status_of(fd).st_size, at = offset(), length = size();
	char *memory = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (memory == MAP_FAILED) return -1;
	check((memory = mremap(memory, 1, end + 1, MREMAP_MAYMOVE)) != MAP_FAILED);
	if (at < end) memcpy(memory + at, data(length), length < end - at ? length : end - at);
	enum { MSYNC, SYNC_BEFORE, SYNC_AFTER, NO_SYNC };
	int route = ONE(MSYNC, SYNC_BEFORE, SYNC_AFTER, NO_SYNC);
	if (route == MSYNC) check(!msync(memory, end + 1, MS_SYNC));
	else changed(fd, CONTENT);
	if (route == SYNC_BEFORE) sync_file(fd);
	check(!munmap(memory, end + 1));
	return route == SYNC_AFTER ? sync_file(fd) : 0;
}

static long step_fchown(void) { return fchown(file(), -1, -1); }
static long step_set_atime(void) { return futimens(file(), (struct timespec[]){{1, 0}, {0, UTIME_OMIT}}); }

static int64_t nanoseconds(struct timespec t) { return t.tv_sec * 1000000000LL + t.tv_nsec; }

// await_tick returns when the clock that the kernel has for files has passed the present.
static void await_tick(void) {
	struct timespec began, now;
	check(!clock_gettime(CLOCK_REALTIME, &began));
	do check(!usleep(1000) && !clock_gettime(CLOCK_REALTIME_COARSE, &now));
	while (nanoseconds(now) <= nanoseconds(began));
}

// step_times takes another step, and shows which times of the open files it has moved.
static long step_times(void) {
	static long (*const changes[])(void) = {
		step_fchmod, step_chmod,  step_fchown,    step_utimensat, step_set_atime, step_fsetxattr, step_removexattr,
		step_linkat, step_rename, step_renameat2, step_remove,    step_mkdirat,   step_write,     step_ftruncate,
	};
	struct stat before[MAX_FILES];
	for (int i = 0; i < file_count; i++) before[i] = status_of(files[i]);
	await_tick();
	int change = numbers[used_numbers++] % COUNT(changes);
	SHOW(shown, " change %d:", change);
	long result = changes[change]();
	for (int i = 0; i < file_count && result >= 0; i++) {
		struct stat s = status_of(files[i]);
		if (nanoseconds(s.st_mtim) != nanoseconds(before[i].st_mtim)) SHOW(results, "mtime#%d ", i);
		if (nanoseconds(s.st_ctim) > nanoseconds(before[i].st_ctim)) SHOW(results, "ctime#%d ", i);
	}
	return result;
}

#define STEP(name, weight) {#name, weight, step_##name}
static const struct step {
	const char *name;
	int weight;
	long (*run)(void);
} steps[] = {
	STEP(mkdirat, 4),   STEP(symlinkat, 3), STEP(linkat, 2),    STEP(link_descriptor, 2), STEP(renameat2, 2),
	STEP(rename, 2),    STEP(unlinkat, 1),  STEP(remove, 2),    STEP(truncate, 1),        STEP(chmod, 1),
	STEP(utimensat, 1), STEP(setxattr, 1),  STEP(fsetxattr, 1), STEP(removexattr, 1),     STEP(chdir, 2),
	STEP(fstatat, 2),   STEP(statx, 1),     STEP(fstat, 1),     STEP(access, 1),          STEP(readlink, 1),
	STEP(realpath, 1),  STEP(getdents, 1),  STEP(openat, 7),    STEP(open, 2),            STEP(open_nameless, 1),
	STEP(dup, 1),       STEP(close, 1),     STEP(fcntl, 1),     STEP(flock, 1),           STEP(lseek, 1),
	STEP(read, 2),      STEP(write, 5),     STEP(pwritev2, 3),  STEP(copy, 3),            STEP(ftruncate, 1),
	STEP(fallocate, 1), STEP(fchmod, 1),    STEP(mmap, 2),      STEP(sync, 5),            STEP(times, 5),
	STEP(lock_range, 4),
};

static void run_call(int kind) {
	int total = 0;
	for (size_t i = 0; i < COUNT(steps); i++) total += steps[i].weight;
	const struct step *s = steps;
	for (kind %= total; kind >= s->weight; s++) kind -= s->weight;
	*shown = *results = 0;
	used_numbers = used_paths = 0;
	long result = s->run();
	if (result < 0) printf("%s(%s): %s\n", s->name, shown, strerror(errno));
	else printf("%s(%s): %s%ld ok\n", s->name, shown, results, result);
}

// ---- What is there after a sequence.

static void state(const char *name, const char *fact, bool is_durable) {
	printf("%s %s\n", name, fact);
	if (is_durable && !natively) printf("durable %s %s\n", name, fact);
}

static void sync_folder(const char *name) {
	int fd = open(name, O_RDONLY);
	check(natively || !fsync(fd));
	*unsynced_parts(status_of(fd).st_ino) = 0;
	close(fd);
}

static void state_content(const char *name, const struct stat *s, bool is_final) {
	static char bytes[1 << 16];
	char fact[64];
	uint32_t hash = 0;
	int fd = open(name, O_RDONLY);
	for (long length; (length = read(fd, bytes, sizeof bytes)) > 0;) hash = digest(hash, bytes, length);
	check(!close(fd));
	sprintf(fact, "has links: %ld", (long)s->st_nlink);
	state(name, fact, is_final);
	sprintf(fact, "contains %ld/%x", (long)s->st_size, hash);
	state(name, fact, is_final && !(*unsynced_parts(s->st_ino) & CONTENT));
}

// walk states the facts about a file, or a folder and all below it. With is_final, it syncs the folders, and says which
// facts must survive a power cut.
static void walk(const char *name, bool is_final) {
	char fact[PATH_MAX] = "leads to ";
	struct stat s;
	check(!lstat(name, &s));
	if (S_ISLNK(s.st_mode)) {
		check(readlink(name, fact + strlen(fact), 100) > 0);
		state(name, fact, is_final);
		return;
	}
	if (S_ISREG(s.st_mode)) state_content(name, &s, is_final);
	if (S_ISDIR(s.st_mode) && is_final) sync_folder(name);
	char value[16];
	long length = getxattr(name, attribute, value, sizeof value);
	sprintf(fact, "is %o %x", s.st_mode, digest(0, value, length));
	state(name, fact, is_final && !(*unsynced_parts(s.st_ino) & ATTRIBUTES));
	struct dirent **entries = NULL;
	int count = S_ISDIR(s.st_mode) ? scandir(name, &entries, NULL, alphasort) : 0;
	if (count) sprintf(fact, "has %d names", count);
	if (count) state(name, fact, is_final);
	for (int i = 0; i < count; free(entries[i++])) {
		snprintf(fact, sizeof fact, "%.1000s/%s", name, entries[i]->d_name);
		if (*entries[i]->d_name != '.') walk(fact, is_final);
	}
	free(entries);
}

// begin_sequence makes a folder and a file, so that most paths lead somewhere.
static void begin_sequence(void) {
	puts("--");
	written = 0;
	memset(unsynced, 0, sizeof unsynced);
	removexattr("/", attribute); // it may have none
	check(!chdir("/") && !chmod("/", 0755) && !mkdir("a", 0755) && !keep(open("b", O_RDWR | O_CREAT, 0644)));
	check(write(changed(files[0], CONTENT), data(6000), 6000) == 6000);
}

// end_sequence moves the files of a sequence to a folder of its own, and prints them.
static void end_sequence(int number) {
	char kept[32], to[64];
	while (file_count) check(!close(files[--file_count]));
	sprintf(kept, "/kept/%d", number);
	check(!mkdir(kept, 0755));
	for (char name[] = "/a"; name[1] <= 'c'; name[1]++) {
		sprintf(to, "%s%s", kept, name);
		check(!rename(name, to) || errno == ENOENT);
	}
	sync_folder("/");
	sync_folder("/kept");
	walk(kept, true);
}

int main(int count, char **arguments) {
	if (count == 2) {
		walk("/kept", false);
		return 0;
	}
	FILE *input = fopen(arguments[3], "r");
	natively = !strcmp(arguments[2], "natively");
	umask(0);
	check(input && (!natively || !chroot(".")) && !mkdir("/kept", 0755));
	for (size_t i = 0; i < COUNT(steps); i++) puts(steps[i].name);
	for (int number, syncs, kind; fscanf(input, " S %d %d", &number, &syncs) == 2; end_sequence(number)) {
		syncs_all = syncs;
		begin_sequence();
		while (fscanf(input, " C %d %63s %63s", &kind, paths[0], paths[1]) == 3) {
			for (int i = 0; i < NUMBERS; i++) check(fscanf(input, "%d", &numbers[i]) == 1);
			run_call(kind);
		}
	}
	return 0;
}
