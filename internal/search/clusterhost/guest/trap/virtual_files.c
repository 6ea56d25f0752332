// The files that describe the machine. A guest sees fixed versions of some of these files, and does not find the rest.
#include "trap.h"

#include <sys/mman.h>

static const char *const fixed_files[][2] = {
	{"/proc/meminfo", "MemTotal: 16777216 kB\nMemFree: 8388608 kB\nMemAvailable: 8388608 kB\n"
	                  "Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n"},
	// A server that knows the model of its processor may take the time from the cycle counter, as Valkey does.
	{"/proc/cpuinfo", "processor\t: 0\n\nprocessor\t: 1\n\n"},
	{"/proc/stat", "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 0 0 0 0 0 0 0\nbtime 0\n"},
	{"/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"},
	{"/proc/uptime", "3600.00 7200.00\n"},
	{"/proc/self/statm", "16384 4096 1024 256 0 2048 0\n"},
	{"/proc/self/stat", "1 (guest) R 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 67108864 4096 "
	                    "0 0 0 0 0 0 0 0 0 0 0 0 0 17 0\n"},
	{"/sys/devices/system/cpu/online", "0-1\n"},
	{"/sys/devices/system/cpu/possible", "0-1\n"},
	{"/sys/devices/system/cpu/present", "0-1\n"},
};
_Static_assert(CPUS == 2, "the files above count the processors");

// Programs need these to find their stacks, their descriptors and themselves.
static const char *const real_files[] = {"/proc/self/maps", "/proc/self/fd", "/proc/self/exe", "/proc/self/cmdline"};

static bool is_below(const char *path, const char *folder) {
	return !strncmp(path, folder, strlen(folder)) && path[strlen(folder)] == '/';
}

// open_text returns a read-only descriptor of a file in memory, whose content is text followed by end.
static long open_text(const char *text, const char *end, int flags) {
	if ((flags & O_ACCMODE) != O_RDONLY) return -EACCES;
	long fd = KERNEL(memfd_create, "fixed", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
	KERNEL(pwrite64, fd, text, strlen(text), 0);
	if (*end) KERNEL(pwrite64, fd, end, strlen(end), strlen(text));
	return set_kind(fd, PLAIN); // records how calls on the descriptor are simulated, and returns it
}

// The descriptor of a random device is really a descriptor of /dev/zero. It is marked by its signal number (F_SETSIG),
// which follows it through execve.
enum { RANDOM_MARK = SIGUSR1 };

static long open_random(int flags) {
	long fd = KERNEL(openat, AT_FDCWD, "/dev/zero", flags);
	KERNEL(fcntl, fd, F_SETSIG, RANDOM_MARK);
	return set_kind(fd, RANDOM);
}

bool is_random_device(int fd) { return KERNEL(fcntl, fd, F_GETSIG) == RANDOM_MARK; }

// open_virtual opens a simulated file. It returns NOT_MINE if the caller must open the real file instead.
long open_virtual(const char *path, int flags) {
	if (!strcmp(path, "/etc/hostname")) return open_text(world->name, "\n", flags);
	if (resolver_file(path)) return open_text(resolver_file(path), "", flags);
	if (!is_below(path, "/dev") && !is_below(path, "/proc") && !is_below(path, "/sys")) return NOT_MINE;
	if (!strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random")) return open_random(flags);
	if (is_below(path, "/dev")) return NOT_MINE;
	if (!strcmp(path, "/proc/sys/kernel/hostname")) return open_text(world->name, "\n", flags);
	for (size_t i = 0; i < COUNT(fixed_files); i++)
		if (!strcmp(path, fixed_files[i][0])) return open_text(fixed_files[i][1], "", flags);
	for (size_t i = 0; i < COUNT(real_files); i++)
		if (!strcmp(path, real_files[i])) return NOT_MINE;
	return -ENOENT;
}
