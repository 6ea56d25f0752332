// Clocks and sleeps, on virtual time.
#include "calls.h"

#include <elf.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/times.h>

unsigned clock_reads; // the number of clock readings since the latest system call

// world is the memory that the guest shares with the host; world->now is the virtual time.

// skew_of returns by how many ns a clock is ahead of the virtual time. Only the node's wall clocks can be wrong.
static int64_t skew_of(int clock) {
	return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI ? world->skew : 0;
}

// moment_of returns the virtual time at which a clock shows the time t.
int64_t moment_of(int clock, const struct timespec *t) {
	int64_t moment = nanoseconds(t);
	return moment == NEVER || __builtin_sub_overflow(moment, skew_of(clock), &moment) ? NEVER : moment;
}

// Reading a clock takes 100 ns, so that a loop that waits for the clock ends. In a loop that does nothing else, a
// reading takes up to 0.1 ms. These ticks are all the CPU time that a process seems to use.
int64_t read_clock(int clock) {
	static int64_t cpu_time;
	unsigned doublings = clock_reads++ / 1000;
	int64_t tick = 100 << (doublings < 10 ? doublings : 10);
	world->now += tick;
	cpu_time += tick;
	if (clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID) return cpu_time;
	return world->now + skew_of(clock);
}

long get_clock(int clock, struct timespec *t) {
	*t = timespec_of(read_clock(clock));
	return 0;
}

long get_resolution(int clock, struct timespec *t) {
	(void)clock;
	if (t) *t = timespec_of(1);
	return 0;
}

long get_time_of_day(struct timeval *t, struct timezone *zone) {
	int64_t now = read_clock(CLOCK_REALTIME);
	if (t) *t = (struct timeval){now / SECOND, now % SECOND / 1000};
	if (zone) *zone = (struct timezone){0};
	return 0;
}

long get_time(time_t *t) {
	time_t now = read_clock(CLOCK_REALTIME) / SECOND;
	if (t) *t = now;
	return now;
}

long get_cpu(unsigned *cpu, unsigned *node) {
	if (cpu) *cpu = 0;
	if (node) *node = 0;
	return 0;
}

// get_nothing makes glibc use the system call instead of the vDSO.
static long get_nothing(void) { return -ENOSYS; }

// patch_vdso redirects the functions of the vDSO, which read the real clock without a system call, to the functions in
// this file; see vdso(7).
void patch_vdso(void) {
	static const struct {
		const char *name;
		void *function;
	} ours[] = {
		{VDSO "clock_gettime", get_clock}, {VDSO "gettimeofday", get_time_of_day}, {VDSO "time", get_time},
		{VDSO "clock_getres", get_resolution}, {VDSO "getcpu", get_cpu}, {VDSO "getrandom", get_nothing},
	};
	uint8_t *base = (uint8_t *)getauxval(AT_SYSINFO_EHDR), *theirs[COUNT(ours)] = {0};
	if (!base) return;
	const Elf64_Ehdr *head = (Elf64_Ehdr *)base;
	const Elf64_Shdr *sections = (Elf64_Shdr *)(base + head->e_shoff), *end = sections + head->e_shnum;
	for (const Elf64_Shdr *s = sections; s < end; s++) {
		for (size_t at = 0; s->sh_type == SHT_DYNSYM && at < s->sh_size; at += sizeof(Elf64_Sym)) {
			const Elf64_Sym *symbol = (Elf64_Sym *)(base + s->sh_offset + at);
			const char *name = (char *)base + sections[s->sh_link].sh_offset + symbol->st_name;
			for (size_t i = 0; i < COUNT(ours); i++)
				if (!strcmp(name, ours[i].name)) theirs[i] = base + symbol->st_value;
		}
	}
	size_t size = (uint8_t *)end - base;
	if (KERNEL(mprotect, base, size, PROT_READ | PROT_WRITE)) give_up(SEALED_VDSO);
	for (size_t i = 0; i < COUNT(ours); i++) // The section headers are unused now, so they hold the jumps.
		if (theirs[i]) redirect_function(theirs[i], (uint8_t *)sections + i * JUMP_SIZE, ours[i].function);
	KERNEL(mprotect, base, size, PROT_READ | PROT_EXEC);
}

// sleep_until lets other threads run (park) until the virtual time end, or until a signal interrupts the call c.
static long sleep_until(struct call *c, int64_t end, struct timespec *left) {
	if (end <= world->now) yield();
	while (world->now < end) {
		park(end, AWAITS_NOTHING);
		if (!interruption(c, false)) continue;
		if (left) *left = timespec_of(end > world->now ? end - world->now : 0);
		return -EINTR;
	}
	return 0;
}

long sleep_on(struct call *c, int clock, int flags, const struct timespec *t, struct timespec *left) {
	if (!t) return -EFAULT;
	if (t->tv_sec < 0 || t->tv_nsec < 0 || t->tv_nsec >= SECOND) return -EINVAL;
	if (flags & TIMER_ABSTIME) return sleep_until(c, moment_of(clock, t), NULL);
	return sleep_until(c, after(nanoseconds(t)), left);
}

// get_ticks implements times(2).
long get_ticks(struct tms *used) {
	enum { TICKS_PER_SECOND = 100 };
	if (used) *used = (struct tms){0};
	return read_clock(CLOCK_MONOTONIC) / (SECOND / TICKS_PER_SECOND);
}
