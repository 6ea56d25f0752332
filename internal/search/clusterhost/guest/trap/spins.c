// Detection of spin loops, which wait for another thread without any system call, as MySQL does when it starts a
// thread. Only one thread runs at a time, so such a loop would never end. A timer of CPU time finds it. The timer ticks
// at unpredictable moments, but the loop changes nothing, so the run is the same whichever round is interrupted.
#include "trap.h"

#include <time.h>

// The registers at the previous tick. has_spin_sample is false if the thread has made a system call since.
static mcontext_t sample;
bool has_spin_sample;

bool watches_spins;

// watch_spins starts the timer if the host has asked for it. The timer uses a signal that a program cannot block.
void watch_spins(char **environment) {
	enum { INTERVAL = 500000 };
	while (*environment && strcmp(*environment, "WINDTUNNEL_SPINS=1")) environment++;
	if (!*environment) return;
	watches_spins = true;
	int timer;
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGSEGV};
	struct itimerspec times = {.it_interval.tv_nsec = INTERVAL, .it_value.tv_nsec = INTERVAL};
	if (KERNEL(timer_create, CLOCK_PROCESS_CPUTIME_ID, &event, &timer) == 0) KERNEL(timer_settime, timer, 0, &times, 0);
}

// note_tick makes a thread yield if it is in a spin loop. A loop that counts its rounds is not a spin loop, and has
// different registers at each tick.
void note_tick(const ucontext_t *context) {
	if (!is_near_pause(context)) return; // the CPU's pause instruction marks a spin loop
	bool spins = has_spin_sample && has_same_registers(&sample, &context->uc_mcontext);
	sample = context->uc_mcontext;
	has_spin_sample = true;
	if (spins) make_caught_call(SYS_sched_yield); // a call that this library intercepts
}
