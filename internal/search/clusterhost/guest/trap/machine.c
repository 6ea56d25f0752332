// The system calls by which a guest learns about its machine or changes its process: resource limits, uname, CPU
// affinity, prctl, capabilities and sysinfo. All guests see the same machine.
//
// c->a has the arguments of an intercepted call c, and pass(c) lets the kernel execute it. KERNEL makes a real system
// call. world is the memory that the guest shares with the host.
#include "calls.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

// Limits are remembered, but not enforced. Only the stack limit is real.
static struct rlimit limits[RLIM_NLIMITS];

void start_machine(void) {
	for (int i = 0; i < RLIM_NLIMITS; i++) limits[i] = (struct rlimit){RLIM_INFINITY, RLIM_INFINITY};
	limits[RLIMIT_NOFILE] = (struct rlimit){MAX_FDS, MAX_FDS};
	limits[RLIMIT_CORE].rlim_cur = 0;
	struct rlimit files;
	KERNEL(prlimit64, 0, RLIMIT_NOFILE, NULL, &files);
	files.rlim_cur = files.rlim_max;
	KERNEL(prlimit64, 0, RLIMIT_NOFILE, &files, NULL);
	KERNEL(prlimit64, 0, RLIMIT_CORE, &(struct rlimit){0}, NULL);
}

long set_limit(unsigned resource, const struct rlimit *wanted, struct rlimit *old) {
	if (resource == RLIMIT_STACK) return KERNEL(prlimit64, 0, resource, wanted, old);
	if (resource >= RLIM_NLIMITS || (wanted && wanted->rlim_cur > wanted->rlim_max)) return -EINVAL;
	struct rlimit before = limits[resource];
	if (wanted && wanted->rlim_max > before.rlim_max) return -EPERM;
	if (wanted) limits[resource] = *wanted;
	if (old) *old = before;
	return 0;
}

long get_name(struct utsname *name) {
	*name = (struct utsname){.sysname = "Linux", .release = "6.1.0", .version = "#1"};
	strcpy(name->nodename, world->name);
	strcpy(name->machine, machine_name);
	return 0;
}

long get_affinity(unsigned size, uint8_t *cpus) {
	if (size < sizeof(long)) return -EINVAL;
	memset(cpus, 0, sizeof(long));
	*cpus = (1 << CPUS) - 1;
	return sizeof(long);
}

// control_process handles prctl. It passes harmless options to the kernel, and pretends success for some others.
long control_process(const struct call *c) {
	enum { SET_MAPPING_NAME = 0x53564d41 };
	switch ((int)c->a[0]) {
	case PR_SET_NAME: case PR_GET_NAME: case PR_SET_PDEATHSIG: case PR_GET_PDEATHSIG: case PR_SET_THP_DISABLE:
	case PR_SET_NO_NEW_PRIVS: case PR_GET_NO_NEW_PRIVS: case PR_GET_TID_ADDRESS:
		return pass(c);
	case PR_SET_DUMPABLE: case PR_SET_PTRACER: case PR_SET_TIMERSLACK: case PR_SET_KEEPCAPS: case SET_MAPPING_NAME:
	case PR_CAPBSET_READ: case PR_GET_KEEPCAPS: case PR_GET_THP_DISABLE: case PR_GET_SECCOMP: case PR_GET_SECUREBITS:
	case PR_CAP_AMBIENT:
		if ((int)c->a[0] == PR_CAPBSET_READ && c->a[1] > 40) return -EINVAL; // libcap probes the last capability.
		return 0;
	case PR_GET_DUMPABLE:
		return 1;
	default:
		return refuse_call(EINVAL, "prctl option", (unsigned)c->a[0], -1);
	}
}

// get_capabilities handles capget, and reports no capabilities. The kernel checks the version in the header, which
// also determines how many words the result has.
long get_capabilities(const struct call *c) {
	enum { FIRST_VERSION = 0x19980330, SETS = 3 };
	uint32_t *header = (uint32_t *)c->a[0], own[2] = {header[0], 0};
	long error = KERNEL(capget, own, c->a[1]);
	header[0] = own[0];
	if (!error && c->a[1]) memset((void *)c->a[1], 0, (own[0] == FIRST_VERSION ? 1 : 2) * SETS * sizeof(uint32_t));
	return error;
}

long get_system(struct sysinfo *into) {
	*into = (struct sysinfo){.uptime = 3600, .totalram = 16L << 30, .freeram = 8L << 30, .mem_unit = 1};
	return 0;
}
