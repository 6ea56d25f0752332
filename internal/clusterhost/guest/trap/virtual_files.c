// Files that describe the machine. A guest sees fixed ones.
#include "trap.h"

#include <sys/mman.h>

static long fixed_file(const char *path) {
	static const char *const files[][2] = {
		{"/proc/meminfo", "MemTotal: 16777216 kB\nMemFree: 8388608 kB\nMemAvailable: 8388608 kB\n"},
		{"/proc/cpuinfo", ""}, {"/sys/devices/system/cpu/online", "0-1\n"}, {"/sys/devices/system/cpu/possible", "0-1\n"},
	};
	for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
		if (strcmp(path, files[i][0])) continue;
		long fd = KERNEL(memfd_create, "fixed", MFD_CLOEXEC);
		KERNEL(pwrite64, fd, files[i][1], strlen(files[i][1]), 0);
		return set_kind(fd, PLAIN);
	}
	return -ENOENT;
}

long open_virtual(const char *path, int flags) {
	if (!strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random")) return set_kind(KERNEL(open, "/dev/zero", flags), RANDOM);
	if ((!strncmp(path, "/proc/", 6) || !strncmp(path, "/sys/", 5)) && strcmp(path, "/proc/self/maps") &&
	    strcmp(path, "/proc/self/fd") && strcmp(path, "/proc/self/exe"))
		return fixed_file(path);
	return NOT_MINE;
}
