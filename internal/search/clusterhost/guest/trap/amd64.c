// All that is specific to amd64: the gate (the only page whose system calls reach the kernel), registers, and the
// instructions that would reveal the real machine.
//
// KERNEL makes a real system call. c->a has the arguments of an intercepted call c. world is the memory that the guest
// shares with the host, and self is the current thread. OWN(fd) is a descriptor of this library, not of the program.
#ifdef __x86_64__
#include "trap.h"

#include <asm/prctl.h>
#include <cpuid.h>
#include <linux/audit.h>
#include <sys/mman.h>
#include <sys/prctl.h>

const char machine_name[] = "x86_64", loader_name[] = "ld-linux-x86-64.so.2";
const uint32_t audit_architecture = AUDIT_ARCH_X86_64;

// The code of the gate. Stack unwinders recognize the return from a signal handler by the exact bytes of gate_restorer.
__asm__(".pushsection .rodata\n"
        "gate_code: syscall; ret\n"
        "gate_restorer: movq $15, %rax; syscall\n"
        "gate_exit: syscall; movl $60, %eax; xorl %edi, %edi; syscall\n"
        "gate_end:\n"
        ".popsection\n");
__attribute__((visibility("hidden"))) extern const char gate_code[], gate_restorer[], gate_exit[], gate_end[];

static void *in_gate(const char *label) { return (char *)GATE + ((uintptr_t)label - (uintptr_t)gate_code); }

void *signal_restorer(void) { return in_gate(gate_restorer); }

// The function kernel makes a real system call: it moves its arguments to the registers of a system call, and jumps to
// the gate, which returns to the caller of kernel.
__asm__(".text\n.globl kernel\n.hidden kernel\n"
        "kernel: movq %rdi, %rax; movq %rsi, %rdi; movq %rdx, %rsi; movq %rcx, %rdx; movq %r8, %r10; movq %r9, %r8\n"
        " movq 8(%rsp), %r9; movabsq $0x555555400000, %r11; jmp *%r11\n");
_Static_assert(GATE == 0x555555400000, "kernel jumps there");

// call_here makes a system call from outside of the gate.
static long call_here(long number, long a, long b, long c, long d, long e) {
	register long r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = 0;
	__asm__ volatile("syscall"
	                 : "+a"(number)
	                 : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
	                 : "rcx", "r11", "memory");
	return number;
}

// make_caught_call makes a system call that this library intercepts, because it does not come from the gate.
void make_caught_call(long number) { call_here(number, 0, 0, 0, 0, 0); }

bool open_gate(void) {
	long flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE;
	if (call_here(SYS_mmap, GATE, GATE_SIZE, PROT_READ | PROT_WRITE, flags, -1) != (long)GATE) return false;
	memcpy((void *)GATE, gate_code, (uintptr_t)gate_end - (uintptr_t)gate_code);
	return call_here(SYS_mprotect, GATE, GATE_SIZE, PROT_READ | PROT_EXEC, 0, 0) == 0;
}

// ---- Catching calls

enum { SYSCALL_SIZE = 2, RED_ZONE = 128 };

static void on_call(int signal, siginfo_t *info, void *context) {
	enum { FROM_DISPATCH = 2 };
	if (signal != SIGSYS || info->si_code != FROM_DISPATCH) return; // Somebody has sent the signal.
	greg_t *r = ((ucontext_t *)context)->uc_mcontext.gregs;
	struct call c = {info->si_syscall, {r[REG_RDI], r[REG_RSI], r[REG_RDX], r[REG_R10], r[REG_R8], r[REG_R9]}, context};
	long result = handle_call(&c);
	if (result == RESTART) r[REG_RIP] -= SYSCALL_SIZE;
	r[REG_RAX] = result == RESTART ? c.number : result;
}

// catch_calls turns on syscall user dispatch, so that each system call from outside of the gate raises SIGSYS. New
// threads and processes do not inherit this setting.
void catch_calls(void) {
	enum { SET_DISPATCH = 59, ON = 1 };
	if (KERNEL(prctl, SET_DISPATCH, ON, GATE, GATE_SIZE, 0)) give_up(NO_DISPATCH);
}

void start_dispatch(void) {
	set_own_handler(SIGSYS, on_call, 0, ~0ULL);
	catch_calls();
}

void set_stack(const struct call *c, long stack) { c->context->uc_mcontext.gregs[REG_RSP] = stack; }

// ---- Threads

// A new thread finds this on its stack. The gate returns to thread_entry, which calls begin_thread. thread_entry then
// returns from a faked signal frame, to the instruction after the parent's clone call.
struct birth {
	void *padding, *entry;
	ucontext_t context;
	struct thread_start start;
};

__attribute__((used)) static void *enter_thread(ucontext_t *context) {
	begin_thread(&((struct birth *)((char *)context - offsetof(struct birth, context)))->start);
	return signal_restorer();
}

__asm__(".text\nthread_entry: movq %rsp, %rdi; call enter_thread; jmp *%rax\n");
__attribute__((visibility("hidden"))) extern const char thread_entry[];

// clone_thread returns the real ID of the thread.
long clone_thread(const struct call *c, long flags, struct thread_start start) {
	struct birth *b = (struct birth *)((c->a[1] - RED_ZONE - sizeof *b) & ~63UL);
	memcpy(&b->context, c->context, offsetof(ucontext_t, uc_sigmask) + sizeof(uint64_t));
	b->context.uc_mcontext.gregs[REG_RAX] = 0;
	b->context.uc_mcontext.gregs[REG_RSP] = c->a[1];
	b->context.uc_mcontext.fpregs = NULL;
	b->context.uc_stack = (stack_t){.ss_flags = SS_DISABLE};
	b->entry = (void *)thread_entry;
	b->start = start;
	return KERNEL(clone, flags, &b->entry, 0, 0, c->a[4]);
}

// end_turn_and_exit tells the host that this thread has stopped running, and ends the thread. It does not touch the
// stack in between, because the thread that joins it may already run, and free the stack.
void end_turn_and_exit(void) {
	void *code = in_gate(gate_exit);
	__asm__ volatile("jmp *%4" : : "a"(SYS_write), "D"(OWN(TURN_FD)), "S"(""), "d"(1), "r"(code) : "memory");
	__builtin_unreachable();
}

// prepare_first_thread undoes what glibc has asked of the kernel before the library started.
void prepare_first_thread(void) {
	int *tid = NULL;
	if (KERNEL(prctl, PR_GET_TID_ADDRESS, &tid) == 0 && tid && *tid == self->pid) *tid = self->id;
	cleared_at_exit = tid;

	// With restartable sequences, glibc would learn the real processor. It aborts if only the first thread has them.
	extern const ptrdiff_t __rseq_offset __attribute__((weak, visibility("default")));
	enum { SIZE = 32, UNREGISTER = 1, SIGNATURE = 0x53053053 };
	char *thread;
	__asm__("movq %%fs:0, %0" : "=r"(thread));
	if (&__rseq_offset) KERNEL(rseq, thread + __rseq_offset, SIZE, UNREGISTER, SIGNATURE);
}

// redirect_function makes code jump to another function. The code may be only five bytes long, so it jumps through a
// trampoline in room, which is close to it.
void redirect_function(uint8_t *code, uint8_t room[JUMP_SIZE], void *to) {
	static const uint8_t load_rax[] = {0x48, 0xb8}, jump_to_rax[] = {0xff, 0xe0}, jump[] = {0xe9};
	int32_t distance = room - (code + sizeof jump + sizeof distance);
	memcpy(mempcpy(mempcpy(room, load_rax, sizeof load_rax), &to, sizeof to), jump_to_rax, sizeof jump_to_rax);
	memcpy(mempcpy(code, jump, sizeof jump), &distance, sizeof distance);
}

// ---- Spin loops

// is_near_pause reports whether a thread is within a few instructions of a pause instruction, which marks a spin loop.
bool is_near_pause(const ucontext_t *context) {
	enum { REACH = 24, PAGE_MASK = 4095 };
	uintptr_t at = context->uc_mcontext.gregs[REG_RIP], first = at & ~(uintptr_t)PAGE_MASK, last = at | PAGE_MASK;
	for (uintptr_t i = at - first > REACH ? at - REACH : first; i < at + REACH && i < last; i++) {
		if (((uint8_t *)i)[0] == 0xf3 && ((uint8_t *)i)[1] == 0x90) return true;
	}
	return false;
}

// has_same_registers compares the general-purpose registers, which precede the instruction pointer.
bool has_same_registers(const mcontext_t *a, const mcontext_t *b) {
	return !memcmp(a->gregs, b->gregs, REG_RIP * sizeof(greg_t));
}

// ---- rdtsc and cpuid

// catch_instructions makes rdtsc and cpuid fault. Not all processors can do that for cpuid.
void catch_instructions(bool on) {
	if (!world->catches_instructions) return;
	KERNEL(prctl, PR_SET_TSC, on ? PR_TSC_SIGSEGV : PR_TSC_ENABLE);
	if (KERNEL(arch_prctl, ARCH_SET_CPUID, !on) && on) world->lacks |= NO_CPUID_FAULT;
}

// emulate_cpuid hides the instructions for random numbers and transactional memory, and the ID of the CPU on which the
// thread runs.
static void emulate_cpuid(greg_t *r) {
	enum { FEATURES = 1, MORE_FEATURES = 7, TOPOLOGY = 0xb, MORE_TOPOLOGY = 0x1f, WITHOUT_APIC_ID = 0xffffff };
	unsigned leaf = r[REG_RAX], part = r[REG_RCX], a, b, c, d;
	KERNEL(arch_prctl, ARCH_SET_CPUID, true);
	__asm__ volatile("cpuid" : "=a"(a), "=b"(b), "=c"(c), "=d"(d) : "a"(leaf), "c"(part) : "memory");
	KERNEL(arch_prctl, ARCH_SET_CPUID, false);
	if (leaf == FEATURES) {
		b &= WITHOUT_APIC_ID;
		c &= ~bit_RDRND;
	} else if (leaf == MORE_FEATURES && part == 0) {
		b &= ~(bit_RDSEED | bit_RTM | bit_HLE);
		c &= ~bit_RDPID;
	} else if (leaf == TOPOLOGY || leaf == MORE_TOPOLOGY) {
		d = 0;
	}
	r[REG_RAX] = a;
	r[REG_RBX] = b;
	r[REG_RCX] = c;
	r[REG_RDX] = d;
}

// emulate_rdtsc counts a cycle for each nanosecond.
static void emulate_rdtsc(greg_t *r) {
	uint64_t cycles = read_clock(CLOCK_MONOTONIC);
	r[REG_RAX] = (uint32_t)cycles;
	r[REG_RDX] = cycles >> 32;
}

// emulate_instruction emulates the faulting instruction if catch_instructions has turned it off, and reports whether it
// has done so.
bool emulate_instruction(const siginfo_t *info, ucontext_t *context) {
	enum { TWO_BYTES = 0x0f, CPUID = 0xa2, RDTSC = 0x31, GROUP_7 = 0x01, RDTSCP = 0xf9 };
	greg_t *r = context->uc_mcontext.gregs;
	const uint8_t *code = (uint8_t *)r[REG_RIP];
	if (info->si_code != SI_KERNEL || code[0] != TWO_BYTES) return false;
	if (code[1] == CPUID) {
		emulate_cpuid(r);
	} else if (code[1] == RDTSC) {
		emulate_rdtsc(r);
	} else if (code[1] == GROUP_7 && code[2] == RDTSCP) {
		emulate_rdtsc(r);
		r[REG_RCX] = 0;
		r[REG_RIP]++;
	} else {
		return false;
	}
	r[REG_RIP] += 2;
	return true;
}
#endif
