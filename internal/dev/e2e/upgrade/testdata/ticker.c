// ticker makes and removes a folder many times, while a timer sends it signals without SA_RESTART.
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

static volatile sig_atomic_t ticks;

static void count(int signal) { ticks++; }

int main(int argc, char **argv) {
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = count}, NULL);
	for (int armed = -1; ticks < 200;) {
		if (armed != ticks) { // One signal at a time, so that a slow machine still makes progress.
			armed = ticks;
			setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 200}, NULL);
		}
		if (mkdir(argv[1], 0700) || rmdir(argv[1])) {
			perror(argv[1]);
			return 1;
		}
	}
}
