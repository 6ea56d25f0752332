// Listing a folder. A guest sees the union of several layers: its disk, the folder of the test, and the real machine
// (see layers.c). The list has the names of all layers in the order of their hashes, as on ext4 with a fixed seed. The
// position of the descriptor is the hash of the latest name, so it stays valid while names are added and removed.
//
// KERNEL makes a real system call, which is not intercepted. first_path and second_path are shared buffers for paths.
#include "disk.h"

#include <dirent.h>

enum { MAX_LIST_BYTES = 8 << 20, MAX_NAMES = 1 << 18, END_OF_LIST = INT32_MAX };

// The entries as the kernel has written them, except that d_off holds the device.
static _Alignas(struct dirent64) char entries[MAX_LIST_BYTES];
static size_t used_bytes, count;
static struct key {
	uint32_t hash, offset;
} keys[MAX_NAMES];

static struct dirent64 *entry_of(struct key k) { return (struct dirent64 *)(entries + k.offset); }

// hash_of returns the position of a name: 1 for ".", 2 for "..", and otherwise a number from 3 to END_OF_LIST - 1.
static uint32_t hash_of(const char *name) {
	if (!strcmp(name, ".") || !strcmp(name, "..")) return strlen(name);
	uint32_t hash = 2166136261;
	while (*name) hash = (hash ^ (uint8_t)*name++) * 16777619;
	return 3 + hash % (END_OF_LIST - 3);
}

static bool is_hidden(enum layer layer, const char *folder, const char *name) {
	return (layer == IN_TEST && is_hidden_in_test(name)) || (layer != IN_DISK && has_whiteout(folder, name));
}

static long add_entries(int fd, enum layer layer, const char *folder, uint32_t position) {
	struct stat status;
	long size = KERNEL(fstat, fd, &status);
	while (size >= 0) {
		if (MAX_LIST_BYTES - used_bytes < sizeof(struct dirent64) || count == MAX_NAMES)
			return refuse_call(EOVERFLOW, "a folder with so many names", count, -1);
		if ((size = KERNEL(getdents64, fd, entries + used_bytes, MAX_LIST_BYTES - used_bytes)) <= 0) break;
		for (size_t end = used_bytes + size; used_bytes < end && count < MAX_NAMES;) {
			struct dirent64 *entry = (struct dirent64 *)(entries + used_bytes);
			struct key k = {hash_of(entry->d_name), used_bytes};
			entry->d_off = status.st_dev;
			used_bytes += entry->d_reclen;
			if (k.hash > position && !is_hidden(layer, folder, entry->d_name)) keys[count++] = k;
		}
	}
	return size;
}

// add_layer adds the entries after a position from one layer's version of a folder, if the layer has that folder.
static long add_layer(enum layer layer, const char *root, const char *name, uint32_t position) {
	char *path = second_path.text;
	if (strlen(root) + strlen(name) >= PATH_MAX) return 0;
	strcpy(stpcpy(path, root), name);
	long fd = KERNEL(openat, AT_FDCWD, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0) return layer == IN_DISK || fd == -EMFILE ? fd : 0;
	long error = add_entries(fd, layer, name, position);
	KERNEL(close, fd);
	return error;
}

// If two entries have the same name, the entry of the upper layer comes first.
static bool precedes(struct key a, struct key b) {
	if (a.hash != b.hash) return a.hash < b.hash;
	int order = strcmp(entry_of(a)->d_name, entry_of(b)->d_name);
	return order ? order < 0 : a.offset < b.offset;
}

// sort_keys is a Shell sort, because qsort may allocate.
static void sort_keys(void) {
	size_t gap = 1;
	while (gap < count / 3) gap = 3 * gap + 1;
	for (; gap; gap /= 3) {
		for (size_t i = gap; i < count; i++) {
			struct key k = keys[i];
			size_t at = i;
			for (; at >= gap && precedes(k, keys[at - gap]); at -= gap) keys[at] = keys[at - gap];
			keys[at] = k;
		}
	}
}

// collect fills keys with the entries after a position from all layers of a folder, in order.
static long collect(struct path *p, uint32_t position) {
	const char *name = name_of(p);
	long error = 0;
	used_bytes = 0;
	count = 0;
	if (p->layer == IN_DISK) error = add_layer(IN_DISK, disk->root, name, position);
	// guest_disk->folders is empty if there is no test layer. is_of_kernel is true in /dev, /proc and /sys.
	if (!error && *guest_disk->folders && !is_of_kernel(name) && !is_hidden_in_test(name))
		error = add_layer(IN_TEST, TEST_FOLDER, name, position);
	if (!error && is_listed_from_machine(name)) error = add_layer(IN_MACHINE, "", name, position);
	sort_keys();
	return error;
}

// require_empty returns -ENOTEMPTY if any layer shows a name in a folder.
long require_empty(struct path *p) { return collect(p, hash_of("..")) ?: count ? -ENOTEMPTY : 0; }

// put_entries copies as many entries as fit, and moves the position. Names with the same hash stay together.
static long put_entries(char *into, size_t size, uint32_t *position) {
	size_t used = 0, complete = 0;
	for (size_t i = 0; i < count; i++) {
		struct dirent64 *entry = entry_of(keys[i]);
		bool has_same_hash = i > 0 && keys[i].hash == keys[i - 1].hash;
		if (has_same_hash && !strcmp(entry->d_name, entry_of(keys[i - 1])->d_name)) continue;
		if (i > 0 && !has_same_hash) {
			complete = used;
			*position = keys[i - 1].hash;
		}
		if (used + entry->d_reclen > size) return complete ? (long)complete : -EINVAL;
		struct dirent64 *shown = memset(into + used, 0, entry->d_reclen);
		// The guest sees inode numbers in the order of first use, and not the real ones.
		shown->d_ino = shown_file(entry->d_off, entry->d_ino, true)->number;
		shown->d_off = keys[i].hash;
		shown->d_reclen = entry->d_reclen;
		shown->d_type = entry->d_type;
		strcpy(shown->d_name, entry->d_name);
		used += entry->d_reclen;
	}
	*position = END_OF_LIST;
	return used;
}

// list_descriptors lists /proc/self/fd. It hides this preloaded library's descriptors, and the real inode numbers.
static long list_descriptors(int fd, char *into, unsigned size) {
	long listed, used = 0;
	while (!used && (listed = KERNEL(getdents64, fd, into, size)) > 0) {
		for (long at = 0, length; at < listed; at += length) {
			struct dirent64 *entry = (struct dirent64 *)(into + at);
			length = entry->d_reclen;
			entry->d_ino = hash_of(entry->d_name);
			if (is_own(number_in(entry->d_name))) continue;
			memmove(into + used, entry, length);
			used += length;
		}
	}
	return used ?: listed;
}

// list_folder implements getdents64.
long list_folder(int fd, char *into, unsigned size) {
	struct path *p = &first_path;
	long offset = KERNEL(lseek, fd, 0, SEEK_CUR);
	if (offset < 0) return offset == -ESPIPE ? -ENOTDIR : offset;
	if (offset == END_OF_LIST) return 0;
	long error = find_existing(p, fd, ".", FOLLOW);
	if (error) return error;
	if (!strcmp(name_of(p), OWN_DESCRIPTORS)) return list_descriptors(fd, into, size);
	uint32_t position = offset;
	if ((error = collect(p, position))) return error;
	long used = put_entries(into, size, &position);
	if (used >= 0) KERNEL(lseek, fd, position, SEEK_SET);
	return used;
}
