// A guest's signals are not simulated: the kernel delivers them. They are blocked while a task (a thread or process)
// waits, so its handlers run only when it is the one task that the host lets run.
#include "calls.h"

#include <sys/signalfd.h>

// This library catches system calls by the CALL_SIGNALS, and needs SIGSEGV for on_fault, so these signals are never
// blocked. A program may handle SIGSEGV and SIGILL, too. HAS_DISPATCH says that the kernel has syscall user dispatch.
// KERNEL makes a real system call, and pass(c) makes the caught call c for real; c->a has its arguments.
#define CALL_SIGNALS (BIT(SIGSYS) | (HAS_DISPATCH ? 0 : BIT(SIGILL)))
#define NEVER_BLOCKED (CALL_SIGNALS | BIT(SIGSEGV))

typedef void (*handler)(int, siginfo_t *, void *);

// An action is the argument of the system call rt_sigaction.
struct action {
	handler handler;
	unsigned long flags;
	void *restorer;
	uint64_t mask;
};

// These are the actions that the program has asked for. The kernel calls on_signal in place of their handlers.
static struct action actions[_NSIG];
static uint64_t known_actions; // a bit for each signal whose entry in actions is filled in

static struct action *action_of(int signal) {
	if (!(known_actions & BIT(signal))) KERNEL(rt_sigaction, signal, NULL, &actions[signal], sizeof(uint64_t));
	known_actions |= BIT(signal);
	return &actions[signal];
}

static bool is_default(const struct action *a) { return (uintptr_t)a->handler == (uintptr_t)SIG_DFL; }
static bool is_ignored(const struct action *a) { return (uintptr_t)a->handler == (uintptr_t)SIG_IGN; }

void set_own_handler(int signal, handler own, unsigned long flags, uint64_t mask) {
	enum { HAS_RESTORER = 0x04000000 };
	struct action action = {own, flags | SA_SIGINFO | HAS_RESTORER, signal_restorer(), mask};
	KERNEL(rt_sigaction, signal, &action, NULL, sizeof action.mask);
}

// hide_sender replaces the sender's real process ID by its simulated ID. glibc ignores its own signals unless they come
// from getpid().
static void hide_sender(siginfo_t *info) {
	bool from_child = info->si_signo == SIGCHLD && info->si_code > 0;
	if (from_child) info->si_utime = info->si_stime = 0;
	if (from_child || info->si_code == SI_USER || info->si_code == SI_TKILL) info->si_pid = visible_id(info->si_pid);
}

static void on_signal(int signal, siginfo_t *info, void *context) {
	struct action action = actions[signal];
	if (action.flags & SA_RESETHAND) actions[signal].handler = NULL;
	hide_sender(info);
	action.handler(signal, info, context);
}

// on_fault handles the timer of spins.c and the instructions that the library emulates. Other faults go to the program.
void on_fault(int signal, siginfo_t *info, void *context) {
	if (info->si_code == SI_TIMER) {
		note_tick(context);
		return;
	}
	if (emulate_instruction(info, context)) return;
	if (is_default(&actions[signal]) || is_ignored(&actions[signal])) {
		KERNEL(rt_sigaction, signal, &(struct action){0}, NULL, sizeof(uint64_t));
		KERNEL(tgkill, self->pid, self->tid, signal);
	}
	on_signal(signal, info, context);
}

static void catch_faults(void) {
	const struct action *a = action_of(SIGSEGV);
	set_own_handler(SIGSEGV, on_fault, (a->flags & SA_ONSTACK) | SA_NODEFER, a->mask & ~NEVER_BLOCKED);
}

void start_signals(void) {
	action_of(SIGSYS);
	if (!HAS_DISPATCH) action_of(SIGILL);
	catch_faults();
	KERNEL(rt_sigprocmask, SIG_UNBLOCK, &(uint64_t){NEVER_BLOCKED}, NULL, sizeof(uint64_t));
}

static void install(int signal, const struct action *a) {
	if (BIT(signal) & CALL_SIGNALS) return;
	if (signal == SIGSEGV) catch_faults();
	else if (is_default(a) || is_ignored(a)) KERNEL(rt_sigaction, signal, a, NULL, sizeof a->mask);
	else set_own_handler(signal, on_signal, a->flags, a->mask & ~NEVER_BLOCKED);
}

long set_action(int signal, const struct action *wanted, struct action *old) {
	if (signal < 1 || signal >= _NSIG || (wanted && (signal == SIGKILL || signal == SIGSTOP))) return -EINVAL;
	struct action before = old ? *action_of(signal) : (struct action){0};
	if (wanted) {
		actions[signal] = *wanted;
		known_actions |= BIT(signal);
		install(signal, wanted);
	}
	if (old) *old = before;
	return 0;
}

// set_mask changes the signal mask that is restored when the library's SIGSYS handler returns.
long set_mask(struct call *c) {
	int how = c->a[0];
	uint64_t old = MASK_OF(c);
	if (c->a[1] && how != SIG_BLOCK && how != SIG_UNBLOCK && how != SIG_SETMASK) return pass(c); // EINVAL
	if (c->a[1]) {
		uint64_t set = *(uint64_t *)c->a[1] & ~(NEVER_BLOCKED | BIT(SIGKILL) | BIT(SIGSTOP));
		MASK_OF(c) = how == SIG_BLOCK ? old | set : how == SIG_UNBLOCK ? old & ~set : set;
	}
	if (c->a[2]) *(uint64_t *)c->a[2] = old;
	return 0;
}

// set_signal_stack also changes the signal stack that is restored when the library's SIGSYS handler returns.
long set_signal_stack(struct call *c) {
	long error = pass(c);
	if (!error && c->a[0]) c->context->uc_stack = *(stack_t *)c->a[0];
	return error;
}

// mark_signaled makes a thread, or all threads of its process, look for pending signals.
void mark_signaled(const struct task *target, bool whole_process) {
	EACH_TASK(t) {
		if (whole_process ? t->pid != target->pid : t != target) continue;
		t->signaled = true;
		t->state = READY;
	}
}

// effect_of_pending returns 0 if no signal interrupts a wait under a mask, and otherwise -EINTR or RESTART.
static long effect_of_pending(uint64_t mask) {
	const uint64_t harmless = BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT);
	uint64_t pending = 0;
	KERNEL(rt_sigpending, &pending, sizeof pending);
	if (watches_spins) mask |= BIT(SIGSEGV); // The timer by which spins.c detects busy loops may send it at any moment.
	for (pending &= ~mask; pending; pending &= pending - 1) {
		int signal = __builtin_ctzll(pending) + 1;
		const struct action *a = action_of(signal);
		if (!is_ignored(a) && !(is_default(a) && BIT(signal) & harmless))
			return a->flags & SA_RESTART ? RESTART : -EINTR;
		KERNEL(rt_sigtimedwait, &(uint64_t){BIT(signal)}, NULL, &(struct timespec){0}, sizeof pending);
	}
	return 0;
}

// interruption returns 0 if no signal interrupts the wait of a call, and otherwise the call's result. restarts says
// whether the call may be restarted after a handler.
long interruption(struct call *c, bool restarts) {
	if (!self->signaled) return 0;
	self->signaled = false;
	long result = effect_of_pending(MASK_OF(c));
	return result && !restarts ? -EINTR : result;
}

// interruption_under is like interruption, for a call that waits with its own signal mask. It runs the handlers itself,
// because they need that mask.
long interruption_under(uint64_t mask) {
	mask &= ~NEVER_BLOCKED;
	self->signaled = false;
	if (!effect_of_pending(mask)) return 0;
	KERNEL(ppoll, NULL, 0, &(struct timespec){0}, &mask, sizeof mask);
	return -EINTR;
}

// suspend implements sigsuspend.
long suspend(uint64_t mask) {
	while (!interruption_under(mask)) park(NEVER, AWAITS_NOTHING);
	return -EINTR;
}

// wait_for_signal implements sigtimedwait.
long wait_for_signal(struct call *c) {
	siginfo_t *info = (siginfo_t *)c->a[1];
	for (int64_t deadline = after(nanoseconds((void *)c->a[2]));; park(deadline, AWAITS_NOTHING)) {
		long signal = KERNEL(rt_sigtimedwait, c->a[0], info, &(struct timespec){0}, sizeof(uint64_t));
		if (signal > 0 && info) hide_sender(info);
		if (signal != -EAGAIN || world->now >= deadline) return signal;
		if (interruption(c, false)) return -EINTR;
	}
}
