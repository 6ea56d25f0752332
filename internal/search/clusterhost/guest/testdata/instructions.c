// What depends on the processor or on the size of its pages, and system calls that do not go through libc.
#define _GNU_SOURCE
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __aarch64__
static long call(long number, long a, void *b, long c) {
	register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = (long)b, x2 __asm__("x2") = c;
	__asm__ volatile("svc #0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2) : "memory");
	return x0;
}

static unsigned long counter(void) {
	unsigned long count;
	__asm__ volatile("mrs %0, cntvct_el0" : "=r"(count));
	return count;
}
#define ILLEGAL ".inst 0"
#else
static long call(long number, long a, void *b, long c) {
	__asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c) : "rcx", "r11", "memory");
	return number;
}

static unsigned long counter(void) { return __builtin_ia32_rdtsc(); }
#define ILLEGAL "ud2"
#endif

static sigjmp_buf probe;
static volatile int illegal;
static void on_illegal(int signal) { siglongjmp(probe, ++illegal); }

int main(void) {
	char name[64] = "";
	call(SYS_read, call(SYS_openat, AT_FDCWD, "/etc/hostname", O_RDONLY), name, sizeof name - 1);
	printf("name %s", name);

	int ends[2];
	pipe(ends);
	if (!fork()) _exit(call(SYS_write, ends[1], "x", 1));
	printf("pipe %ld\n", call(SYS_read, ends[0], name, 1));

	signal(SIGILL, on_illegal);
	if (sigsetjmp(probe, 1) < 2) __asm__ volatile(ILLEGAL);
	printf("illegal %d\n", illegal);

	unsigned char resident[64] = {7, 7, 7};
	size_t size = 2 * getpagesize();
	mincore(mmap(NULL, size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), size, resident);
	printf("resident %d %d %d\n", resident[0], resident[1], resident[2]);

	enum { HAS_RANDOM = 1 << 16 }; // of arm64
	printf("random %lu\ncounter %lu\n", getauxval(AT_HWCAP2) & HAS_RANDOM, counter());
}
