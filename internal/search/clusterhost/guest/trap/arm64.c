// All that is specific to arm64. amd64.c has the same parts, and explains what they have in common.
//
// Kernels for arm64 have no syscall user dispatch, so the seccomp filter traps calls. The filter outlives execve, and
// must let through what the dynamic loader and libc call before the library starts. To catch such calls afterwards,
// each svc instruction in the loader and libc is marked: it is replaced by an undefined instruction.
#ifdef __aarch64__
#include "trap.h"

#include <link.h>
#include <linux/audit.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>

const char machine_name[] = "aarch64", loader_name[] = "ld-linux-aarch64.so.1";
const uint32_t audit_architecture = AUDIT_ARCH_AARCH64;

enum { INSTRUCTION = 4 };
static const uint32_t SVC = 0xd4000001, MARKED_CALL = 0x00005754; // udf #0x5754

// The code of the gate, the only page whose system calls reach the kernel. Unwinders recognize the return from a signal
// by exactly these instructions.
__asm__(".pushsection .rodata\n.balign 4\n"
        "gate_code: svc #0; ret\n"
        "gate_restorer: mov x8, #139; svc #0\n"
        "gate_exit: svc #0; mov x8, #93; mov x0, #0; svc #0\n"
        "gate_end:\n"
        ".popsection\n");
__attribute__((visibility("hidden"))) extern const char gate_code[], gate_restorer[], gate_exit[], gate_end[];

static void *in_gate(const char *label) { return (char *)GATE + ((uintptr_t)label - (uintptr_t)gate_code); }

void *signal_restorer(void) { return in_gate(gate_restorer); }

__asm__(".text\n.balign 4\n.globl kernel\n.hidden kernel\n"
        "kernel: mov x8, x0; mov x0, x1; mov x1, x2; mov x2, x3; mov x3, x4; mov x4, x5; mov x5, x6\n"
        " movz x16, #0x5540, lsl 16; movk x16, #0x55, lsl 32; br x16\n");
_Static_assert(GATE == 0x5555400000, "kernel jumps there");

// call_here makes a system call from outside of the gate.
static long call_here(long number, long a, long b, long c, long d, long e) {
	register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c;
	register long x3 __asm__("x3") = d, x4 __asm__("x4") = e, x5 __asm__("x5") = 0;
	__asm__ volatile("svc #0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
	return x0;
}

void make_caught_call(long number) { call_here(number, 0, 0, 0, 0, 0); }

bool open_gate(void) {
	long flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
	if (call_here(SYS_mmap, GATE, GATE_SIZE, PROT_READ | PROT_WRITE, flags, -1) != (long)GATE) return false;
	memcpy((void *)GATE, gate_code, (uintptr_t)gate_end - (uintptr_t)gate_code);
	__builtin___clear_cache((char *)GATE, in_gate(gate_end));
	return call_here(SYS_mprotect, GATE, GATE_SIZE, PROT_READ | PROT_EXEC, 0, 0) == 0;
}

// ---- Catching calls

static int mark_library(struct dl_phdr_info *library, size_t size, void *unused) {
	(void)size;
	(void)unused;
	if (!strstr(library->dlpi_name, "/libc.so.6") && !strstr(library->dlpi_name, loader_name)) return 0;
	for (const ElfW(Phdr) *part = library->dlpi_phdr; part < library->dlpi_phdr + library->dlpi_phnum; part++) {
		if (part->p_type != PT_LOAD || !(part->p_flags & PF_X)) continue;
		uintptr_t start = library->dlpi_addr + part->p_vaddr, end = start + part->p_filesz, page = start & -page_size;
		if (KERNEL(mprotect, page, end - page, PROT_READ | PROT_WRITE | PROT_EXEC)) give_up(NO_WRITABLE_CODE);
		for (uint32_t *code = (uint32_t *)start; (uintptr_t)(code + 1) <= end; code++) {
			if (*code != SVC) continue;
			*code = MARKED_CALL;
			__builtin___clear_cache((char *)code, (char *)(code + 1));
		}
		KERNEL(mprotect, page, end - page, PROT_READ | PROT_EXEC);
	}
	return 0;
}

// serve handles the call that precedes the program counter. Handlers get the arguments of clone in the order of amd64.
static void serve(ucontext_t *context) {
	unsigned long long *r = context->uc_mcontext.regs;
	bool swaps = (int)r[8] == SYS_clone;
	struct call c = {(int)r[8], {r[0], r[1], r[2], r[swaps ? 4 : 3], r[swaps ? 3 : 4], r[5]}, context};
	long result = handle_call(&c);
	if (result == RESTART) context->uc_mcontext.pc -= INSTRUCTION;
	else r[0] = result;
}

static void on_trapped_call(int signal, siginfo_t *info, void *context) {
	enum { FROM_SECCOMP = 1 };
	if (signal == SIGSYS && info->si_code == FROM_SECCOMP) serve(context);
}

// on_illegal passes to the program each SIGILL that does not come from a marked call. OpenSSL probes the processor with
// illegal instructions.
static void on_illegal(int signal, siginfo_t *info, void *saved) {
	ucontext_t *context = saved;
	if (info->si_code > 0 && *(uint32_t *)context->uc_mcontext.pc == MARKED_CALL) {
		context->uc_mcontext.pc += INSTRUCTION;
		serve(context);
		return;
	}
	KERNEL(rt_sigprocmask, SIG_SETMASK, &context->uc_sigmask, NULL, sizeof(uint64_t));
	on_fault(signal, info, context);
}

// Threads and processes inherit the filter and the marks.
void catch_calls(void) {}

void start_dispatch(void) {
	set_own_handler(SIGSYS, on_trapped_call, 0, ~0ULL);
	set_own_handler(SIGILL, on_illegal, 0, ~0ULL);
	dl_iterate_phdr(mark_library, NULL);
}

void set_stack(const struct call *c, long stack) { c->context->uc_mcontext.sp = stack; }

// ---- Threads

// A new thread finds this on its stack, and returns from it as from a signal frame.
struct birth {
	siginfo_t info;
	ucontext_t context;
	struct thread_start start;
};

__attribute__((used)) static void *enter_thread(struct birth *b) {
	begin_thread(&b->start);
	return signal_restorer();
}

__asm__(".text\n.balign 4\n"
        "clone_at: mov x9, x30; bl kernel; cbz x0, 1f; ret x9\n"
        "1: mov x0, sp; bl enter_thread; br x0\n");
__attribute__((visibility("hidden"))) long clone_at(long number, long flags, void *stack, long parent_id, long storage);

long clone_thread(const struct call *c, long flags, struct thread_start start) {
	struct birth *b = (struct birth *)((c->a[1] - sizeof *b) & ~63UL);
	b->context = *c->context;
	b->context.uc_mcontext.regs[0] = 0;
	b->context.uc_mcontext.sp = c->a[1];
	// Of the records in __reserved, keep only the first (FP/SIMD). Later ones may point to the stack of the parent.
	memset(b->context.uc_mcontext.__reserved + sizeof(struct fpsimd_context), 0, 16);
	b->context.uc_stack = (stack_t){.ss_flags = SS_DISABLE};
	b->start = start;
	return clone_at(SYS_clone, flags, b, 0, c->a[4]);
}

// end_turn_and_exit hands control to the host, by a write to the descriptor TURN_FD, and ends the thread.
void end_turn_and_exit(void) {
	void *code = in_gate(gate_exit);
	register long x8 __asm__("x8") = SYS_write, x0 __asm__("x0") = OWN(TURN_FD), x1 __asm__("x1") = (long)"";
	register long x2 __asm__("x2") = 1;
	__asm__ volatile("br %0" : : "r"(code), "r"(x8), "r"(x0), "r"(x1), "r"(x2) : "memory");
	__builtin_unreachable();
}

void prepare_first_thread(void) {
	int *tid = NULL;
	if (KERNEL(prctl, PR_GET_TID_ADDRESS, &tid) == 0 && tid && *tid == self->pid) *tid = self->id;
	cleared_at_exit = tid;

	extern const ptrdiff_t __rseq_offset __attribute__((weak, visibility("default")));
	enum { SIZE = 32, UNREGISTER = 1 };
	const uint32_t signature = 0xd428bc00;
	if (&__rseq_offset) KERNEL(rseq, (char *)__builtin_thread_pointer() + __rseq_offset, SIZE, UNREGISTER, signature);
}

void redirect_function(uint8_t *code, uint8_t room[JUMP_SIZE], void *to) {
	static const uint32_t load_and_jump[] = {0x58000050, 0xd61f0200}; // ldr x16, .+8; br x16
	memcpy(mempcpy(room, load_and_jump, sizeof load_and_jump), &to, sizeof to);
	*(uint32_t *)code = 0x14000000 | ((room - code) / INSTRUCTION & 0x3ffffff);
	__builtin___clear_cache((char *)room, (char *)room + JUMP_SIZE);
	__builtin___clear_cache((char *)code, (char *)code + INSTRUCTION);
}

// ---- Spin loops

// is_near_pause reports whether a thread is near an instruction that marks a spin loop.
bool is_near_pause(const ucontext_t *context) {
	enum { REACH = 32 };
	const uint32_t yields = 0xd503203f, isb = 0xd5033fdf;
	uintptr_t at = context->uc_mcontext.pc, first = at & -page_size, last = at | (page_size - 1);
	for (uintptr_t i = at - first > REACH ? at - REACH : first; i < at + REACH && i < last; i += INSTRUCTION) {
		if (*(uint32_t *)i == yields || *(uint32_t *)i == isb) return true;
	}
	return false;
}

bool has_same_registers(const mcontext_t *a, const mcontext_t *b) { return !memcmp(a->regs, b->regs, sizeof a->regs); }

// ---- The counter and random numbers

// catch_instructions makes readings of the counter fault. That costs nothing unless a program reads it, so it is also
// done for known servers, whose builds for arm64 may take their time from there.
void catch_instructions(bool on) {
	long error = KERNEL(prctl, PR_SET_TSC, on ? PR_TSC_SIGSEGV : PR_TSC_ENABLE);
	// world is the memory that the guest shares with the host. Its field lacks reports what this machine cannot do.
	if (error && on && world->catches_instructions) world->lacks |= NO_COUNTER_FAULT;
}

// The instruction for random numbers cannot be turned off. So programs learn neither that it exists, nor that they may
// read the registers that describe the processor.
EXPORTED unsigned long getauxval(unsigned long type) {
	enum { HAS_RANDOM = 1 << 16 };
	extern unsigned long __getauxval(unsigned long);
	return __getauxval(type) & ~(type == AT_HWCAP ? HWCAP_CPUID : type == AT_HWCAP2 ? HAS_RANDOM : 0UL);
}

bool emulate_instruction(const siginfo_t *info, ucontext_t *context) {
	const uint32_t frequency = 0xd53be000, count = 0xd53be040, ordered_count = 0xd53be0c0;
	if (info->si_signo != SIGSEGV || info->si_code != SI_KERNEL) return false;
	uint32_t code = *(uint32_t *)context->uc_mcontext.pc, target = code & 31, reads = code - target;
	if (reads != frequency && reads != count && reads != ordered_count) return false;
	if (target != 31) context->uc_mcontext.regs[target] = reads == frequency ? SECOND : read_clock(CLOCK_MONOTONIC);
	context->uc_mcontext.pc += INSTRUCTION;
	return true;
}
#endif
