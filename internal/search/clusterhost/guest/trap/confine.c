// What the kernel enforces for all processes of a guest and whatever they execute, in case they get around the library
// of this folder, which intercepts their system calls.
//
// A seccomp filter allows only unix sockets. Outside of the gate, the page from which the library makes its system
// calls, it allows only what the dynamic loader needs. Landlock allows changes only within the folders of the node.
#include "trap.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

// The calls that the dynamic loader makes before the library starts. None of them changes or reaches anything outside
// of the process: it can write only to descriptors that it has inherited.
static const int loader_calls[] = {
	SYS_brk,    SYS_mmap,      SYS_mprotect,   SYS_munmap,     SYS_madvise, SYS_read,      SYS_pread64,
	SYS_close,  SYS_fstat,     SYS_newfstatat, SYS_readlinkat, SYS_getcwd,  SYS_faccessat, SYS_getrandom,
	SYS_uname,  SYS_write,     SYS_writev,     SYS_exit_group, SYS_exit,    SYS_rseq,      SYS_set_tid_address,
	SYS_set_robust_list,
#ifdef SYS_access
	SYS_access, SYS_readlink,  SYS_stat,       SYS_arch_prctl,
#endif
};

struct filter {
	struct sock_filter code[64 + 2 * COUNT(loader_calls)];
	unsigned short length;
	unsigned refusal; // the verdict for a call that is not allowed
};

enum { ALLOW = SECCOMP_RET_ALLOW, DENY = SECCOMP_RET_ERRNO | EPERM };

// FIELD is the offset of the low 32 bits of a field of seccomp_data.
#define FIELD(name) offsetof(struct seccomp_data, name)

static void load(struct filter *f, unsigned offset) {
	f->code[f->length++] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset);
}

static void decide(struct filter *f, unsigned verdict) {
	f->code[f->length++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, verdict);
}

// only_if skips some instructions unless the loaded value passes a test.
static void only_if(struct filter *f, unsigned test, unsigned value, int instructions) {
	f->code[f->length++] = (struct sock_filter)BPF_JUMP(BPF_JMP | test | BPF_K, value, 0, instructions);
}

// decide_by_argument gives a call one verdict if an argument passes a test, and the opposite verdict otherwise.
static void decide_by_argument(struct filter *f, int number, int argument, unsigned test, unsigned value, bool allows) {
	only_if(f, BPF_JEQ, number, 4);
	load(f, FIELD(args) + argument * sizeof(uint64_t));
	only_if(f, test, value, 1);
	decide(f, allows ? ALLOW : f->refusal);
	decide(f, allows ? f->refusal : ALLOW);
}

// Up to this stack limit, the mappings of each program begin at the same address, unless addresses are randomized.
enum { MAX_STACK = 100 << 20 };

// fixed_loader returns the address at which each program of the guest has the dynamic loader, or 0 if that varies.
static uintptr_t fixed_loader(void) {
	struct rlimit stack;
	long personality = KERNEL(personality, UINT32_MAX);
	if (personality < 0 || KERNEL(prlimit64, 0, RLIMIT_STACK, NULL, &stack) || stack.rlim_cur > MAX_STACK) return 0;
	return personality & ADDR_NO_RANDOMIZE ? getauxval(AT_BASE) : 0;
}

// keep_loader_in_place is called before execve. It lowers the stack limit to MAX_STACK, so that the next program has
// the dynamic loader at the address that the filter expects. That is not needed with HAS_DISPATCH, where the kernel's
// syscall user dispatch catches the calls instead of the filter.
void keep_loader_in_place(void) {
	struct rlimit stack;
	if (HAS_DISPATCH || KERNEL(prlimit64, 0, RLIMIT_STACK, NULL, &stack) || stack.rlim_cur <= MAX_STACK) return;
	stack.rlim_cur = MAX_STACK;
	KERNEL(prlimit64, 0, RLIMIT_STACK, &stack, NULL);
}

// trap_calls makes the filter trap system calls on a system without syscall user dispatch. The rules that follow it
// apply only to the loader, which is the highest mapping. If the loader's address varies, they apply to all code, and
// trap what they do not allow.
static void trap_calls(struct filter *f) {
	uintptr_t loader = fixed_loader();
	f->refusal = SECCOMP_RET_TRAP;
	if (!loader) return;
	load(f, FIELD(instruction_pointer) + sizeof(uint32_t));
	only_if(f, BPF_JEQ, loader >> 32, 2);
	load(f, FIELD(instruction_pointer));
	unsigned jump = f->length++;
	load(f, FIELD(nr));
	decide_by_argument(f, SYS_mmap, 3, BPF_JSET, MAP_ANONYMOUS, true); // These two calls set up the gate's page.
	decide_by_argument(f, SYS_mprotect, 0, BPF_JEQ, (uint32_t)GATE, true);
	decide_by_argument(f, SYS_prlimit64, 0, BPF_JEQ, 0, true); // libc may make these two calls even earlier.
	decide_by_argument(f, SYS_getrandom, 1, BPF_JEQ, sizeof(long), true);
	decide(f, f->refusal);
	f->code[jump] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, (uint32_t)loader, f->length - jump - 1, 0);
	f->refusal = DENY;
}

static void install_filter(void) {
	struct filter f = {.refusal = DENY};
	load(&f, FIELD(arch));
	f.code[f.length++] = (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, audit_architecture, 1, 0);
	decide(&f, DENY);

	enum { IN_GATE = 1 + 5 + 1 }; // the number of instructions that judge a call from the gate
	load(&f, FIELD(instruction_pointer) + sizeof(uint32_t));
	only_if(&f, BPF_JEQ, GATE >> 32, 3 + IN_GATE);
	load(&f, FIELD(instruction_pointer));
	f.code[f.length++] = (struct sock_filter)BPF_STMT(BPF_ALU | BPF_AND | BPF_K, -GATE_SIZE);
	only_if(&f, BPF_JEQ, (uint32_t)GATE, IN_GATE);
	load(&f, FIELD(nr));
	decide_by_argument(&f, SYS_socket, 0, BPF_JEQ, AF_UNIX, true);
	decide(&f, ALLOW);

	if (!HAS_DISPATCH) trap_calls(&f);
	load(&f, FIELD(nr));
	decide_by_argument(&f, SYS_openat, 2, BPF_JSET, O_WRONLY | O_RDWR | O_CREAT | O_TRUNC, false);
	decide_by_argument(&f, SYS_prlimit64, 0, BPF_JEQ, 0, true);
	for (size_t i = 0; i < COUNT(loader_calls); i++) {
		only_if(&f, BPF_JEQ, loader_calls[i], 1);
		decide(&f, ALLOW);
	}
	decide(&f, f.refusal);

	// Without the flag, some kernels slow the process down to protect it from speculation by its own code.
	struct sock_fprog program = {f.length, f.code};
	if (KERNEL(seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program)) give_up(NO_SECCOMP);
}

// The interface of Landlock; see landlock(7). The headers of a machine may lag behind its kernel.
enum { CREATE_RULESET = 444, ADD_RULE = 445, RESTRICT_SELF = 446, ASK_VERSION = 1, PATH_BENEATH = 1 };
enum {
	WRITE_FILE = 1 << 1,
	REMOVE_AND_MAKE = (1 << 13) - (1 << 4), // of each type of file
	REFER = 1 << 13,                        // since version 2
	TRUNCATE = 1 << 14,                     // since version 3
	RESOLVE_UNIX = 1 << 16,                 // since version 9
};

static void allow_beneath(long ruleset, const char *path, uint64_t access) {
	long fd = path ? KERNEL(openat, AT_FDCWD, path, O_PATH | O_CLOEXEC) : -ENOENT;
	if (fd < 0) return;
	struct __attribute__((packed)) {
		uint64_t access;
		int32_t fd;
	} rule = {access, fd};
	kernel(ADD_RULE, ruleset, PATH_BENEATH, (long)&rule, 0, 0, 0);
	KERNEL(close, fd);
}

// restrict_files reports whether the kernel has Landlock. Version 1 is of no use: it forbids all moves between folders.
static bool restrict_files(void) {
	long version = kernel(CREATE_RULESET, 0, 0, ASK_VERSION, 0, 0, 0);
	if (version < 2) return false;
	uint64_t changes = WRITE_FILE | REMOVE_AND_MAKE | REFER;
	if (version >= 3) changes |= TRUNCATE;
	if (version >= 9) changes |= RESOLVE_UNIX;
	long ruleset = kernel(CREATE_RULESET, (long)&changes, sizeof changes, 0, 0, 0, 0);
	if (ruleset < 0) return false;
	allow_beneath(ruleset, world->folder, changes);
	allow_beneath(ruleset, disk_root(), changes);
	allow_beneath(ruleset, "/dev/null", WRITE_FILE);
	allow_beneath(ruleset, "/dev/zero", WRITE_FILE);
	long error = kernel(RESTRICT_SELF, ruleset, 0, 0, 0, 0, 0);
	KERNEL(close, ruleset);
	return !error;
}

void confine(void) {
	KERNEL(prctl, PR_SET_NO_NEW_PRIVS, 1);
	if (!restrict_files()) world->lacks |= NO_LANDLOCK;
	install_filter();
}
