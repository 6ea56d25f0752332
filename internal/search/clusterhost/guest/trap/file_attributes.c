// System calls that change the permissions, the owner, the time or the extended attributes of a guest's file. A file
// that is not on the guest's simulated disk yet is first copied there (copy_to_disk). Changes are recorded, so that the
// host can work out what a power cut loses. on_machine returns the real path of a file; see disk.h. first_path is a
// global buffer for the first path argument of a system call. KERNEL makes a real system call, which is not
// intercepted. A shown_file has the times of a file as the guest sees them.
#include "calls.h"

#include <sys/time.h>
#include <utime.h>

static long find(struct target t) { return find_target(&first_path, t.base, t.text, t.flags); }

// is_kept reports whether a change of the file's attributes has an effect. It has no effect on a pipe or on the guest's
// standard output.
static bool is_kept(const struct path *p) { return p->layer != IN_DESCRIPTOR && !S_ISCHR(p->status.st_mode); }

// follows reports whether a system call on the real path of p must follow a symbolic link. The path of a descriptor, in
// /proc/self/fd, is such a link. Any other resolved path has no link, or means the link itself.
static bool follows(const struct path *p) { return p->fd >= 0; }

static void record_mode_and_time(struct path *p) {
	KERNEL(newfstatat, AT_FDCWD, on_machine(p), &p->status, follows(p) ? 0 : AT_SYMLINK_NOFOLLOW);
	struct record r = {.kind = SET, .file = p->status.st_ino, .mode = p->status.st_mode};
	r.offset = modified_time(&p->status, IN_DISK);
	touch_status(&p->status);
	record(r, "", "", NULL);
}

long change_mode(struct target t, int mode) {
	struct path *p = &first_path;
	long error = find(t);
	if (error || !is_kept(p)) return error;
	if (S_ISLNK(p->status.st_mode)) return -EOPNOTSUPP;
	if ((error = copy_to_disk(p))) return error;
	begin_operation("a change of the permissions of ", p->fd);
	if (!(error = KERNEL(fchmodat, AT_FDCWD, on_machine(p), mode))) record_mode_and_time(p);
	return end_change(error);
}

// change_owner implements chown. All files belong to GUEST_USER, so it accepts only a call that keeps this owner.
long change_owner(struct target t, int user, int group) {
	bool stays = (user == -1 || user == GUEST_USER) && (group == -1 || group == GUEST_USER);
	long error = find(t) ?: stays ? 0 : -EPERM;
	if (!error && is_kept(&first_path)) touch_status(&first_path.status);
	return error;
}

static bool is_valid(struct timespec t) {
	return t.tv_nsec == UTIME_NOW || t.tv_nsec == UTIME_OMIT || (t.tv_nsec >= 0 && t.tv_nsec < SECOND);
}

// change_time sets the modification time, which is also shown as the access time.
long change_time(struct target t, const struct timespec given[2]) {
	struct path *p = &first_path;
	long error = find(t);
	if (!error && given && !(is_valid(given[0]) && is_valid(given[1]))) error = -EINVAL;
	if (error || !is_kept(p)) return error;
	if (given && given[1].tv_nsec == UTIME_OMIT) {
		if (given[0].tv_nsec != UTIME_OMIT) touch_status(&p->status);
		return 0;
	}
	if ((error = copy_to_disk(p))) return error;
	struct timespec time = timespec_of(wall_time());
	if (given && given[1].tv_nsec != UTIME_NOW) time = given[1];
	struct timespec times[2] = {time, time};
	begin_operation("a change of the time of ", p->fd);
	error = KERNEL(utimensat, AT_FDCWD, on_machine(p), times, follows(p) ? 0 : AT_SYMLINK_NOFOLLOW);
	if (error) return end_change(error);
	struct shown_file *file = shown_file_of(&p->status);
	file->modified = nanoseconds(&time);
	file->has_time = true;
	record_mode_and_time(p);
	return end_change(0);
}

long change_time_in_microseconds(struct target t, const struct timeval given[2]) {
	if (!given) return change_time(t, NULL);
	struct timespec times[2] = {{given[0].tv_sec, given[0].tv_usec * 1000}, {given[1].tv_sec, given[1].tv_usec * 1000}};
	return change_time(t, times);
}

long change_time_in_seconds(struct target t, const struct utimbuf *given) {
	return change_time(t, given ? (struct timespec[2]){{given->actime, 0}, {given->modtime, 0}} : NULL);
}

// change_extended implements setxattr and removexattr. a has the arguments of the call.
long change_extended(struct target t, const long *a, bool sets) {
	struct path *p = &first_path;
	long error = find(t) ?: is_kept(p) ? copy_to_disk(p) : -EOPNOTSUPP;
	if (error) return error;
	long number = follows(p) ? (sets ? SYS_setxattr : SYS_removexattr) : (sets ? SYS_lsetxattr : SYS_lremovexattr);
	begin_operation("a change of the attributes of ", p->fd);
	error = kernel(number, (long)on_machine(p), a[1], a[2], a[3], a[4], 0);
	struct record r = {.kind = sets ? ATTRIBUTE_SET : ATTRIBUTE_REMOVED, .file = p->status.st_ino};
	if (sets) r.data = a[3];
	if (!error) touch_status(&p->status);
	if (!error) record(r, (char *)a[1], "", (void *)a[2]);
	return end_change(error);
}

// read_extended implements getxattr and listxattr. Only files on the disk have attributes.
long read_extended(struct target t, const long *a, bool lists) {
	struct path *p = &first_path;
	long error = find(t);
	if (error || p->layer != IN_DISK) return error ?: lists ? 0 : -ENODATA;
	long number = follows(p) ? (lists ? SYS_listxattr : SYS_getxattr) : (lists ? SYS_llistxattr : SYS_lgetxattr);
	return kernel(number, (long)on_machine(p), a[1], a[2], a[3], 0, 0);
}
