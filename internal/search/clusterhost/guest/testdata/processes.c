// Prints what threads, processes, signals and timers do. The output is the same on Linux and in a guest. Nothing depends
// on how long a step takes. With an argument, it is a child that prints its arguments.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) (errno = 0, show(#call, (call)))
static void show(const char *call, long result) { printf("%s = %ld %s\n", call, result, result < 0 ? strerror(errno) : ""); }

static const struct itimerval every_ms = {{0, 1000}, {0, 1000}}, never;
static const struct itimerspec soon = {.it_value = {0, 1000000}}, late = {.it_value = {1000, 0}};
static volatile sig_atomic_t handled, sender;
static int ends[2];

static void note(int signal, siginfo_t *info, void *context) {
	handled = signal;
	sender = info->si_pid;
}

static void wake_reader(int signal, siginfo_t *info, void *context) { write(ends[1], "x", 1); }

static void handle(int signal, void (*handler)(int, siginfo_t *, void *), int flags) {
	sigaction(signal, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags}, NULL);
}

static sigset_t block(int how, int signal) {
	sigset_t set;
	sigemptyset(&set);
	sigaddset(&set, signal);
	sigprocmask(how, &set, NULL);
	return set;
}

static int status_of(pid_t child) {
	int status = -1;
	waitpid(child, &status, 0);
	return status;
}

static pid_t start_idle(void) {
	pid_t child = fork();
	while (!child) pause();
	return child;
}

static void exits(void) {
	SHOW(wait(NULL));
	pid_t parent = getpid(), child = fork();
	if (!child) _exit(getppid() == parent ? 7 : 8);
	siginfo_t info;
	SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT));
	SHOW(info.si_pid == child && info.si_code == CLD_EXITED);
	SHOW(kill(child, 0));
	SHOW(status_of(child));
	SHOW(kill(child, 0));
	for (const int *signal = (int[]){SIGTERM, SIGKILL, SIGSEGV, 0}; *signal; signal++) {
		child = start_idle();
		SHOW(waitpid(child, NULL, WNOHANG));
		kill(child, *signal);
		SHOW(WTERMSIG(status_of(child)));
	}
	if (!(child = fork())) *(volatile int *)0 = 1;
	SHOW(WTERMSIG(status_of(child)));
	signal(SIGCHLD, SIG_IGN);
	if (!fork()) _exit(0);
	SHOW(wait(NULL));
}

static void groups(void) {
	pid_t first = start_idle(), second = start_idle(), other = start_idle();
	SHOW(setpgid(first, 0));
	SHOW(setpgid(second, first));
	SHOW(getpgid(second) == first && getpgid(other) == getpgrp());
	SHOW(kill(-first, SIGTERM));
	SHOW(status_of(-first) + status_of(-first));
	SHOW(waitpid(-first, NULL, 0));
	kill(other, SIGINT);
	SHOW(status_of(-1));
}

static void signals(void) {
	handle(SIGUSR1, note, SA_RESETHAND);
	raise(SIGUSR1);
	SHOW(handled == SIGUSR1 && sender == getpid());
	SHOW(signal(SIGUSR1, SIG_IGN) == SIG_DFL);
	SHOW(sigaction(SIGKILL, &(struct sigaction){.sa_handler = SIG_IGN}, NULL));

	sigset_t none, children = block(SIG_BLOCK, SIGCHLD);
	sigemptyset(&none);
	handle(SIGCHLD, note, 0);
	pid_t child = fork();
	if (!child) _exit(0);
	SHOW(sigsuspend(&none));
	SHOW(handled == SIGCHLD && sender == child);
	SHOW(sigtimedwait(&children, NULL, &soon.it_value));

	char byte;
	pipe(ends);
	handle(SIGALRM, note, 0);
	setitimer(ITIMER_REAL, &every_ms, NULL);
	SHOW(read(ends[0], &byte, 1));
	handle(SIGALRM, note, SA_RESTART);
	SHOW(sleep(1000) > 0);
	SHOW(poll(NULL, 0, -1));
	handle(SIGALRM, wake_reader, SA_RESTART);
	SHOW(read(ends[0], &byte, 1));
	setitimer(ITIMER_REAL, &never, NULL);
}

static void timers(void) {
	uint64_t count = 0;
	struct itimerspec left;
	int fd = timerfd_create(CLOCK_MONOTONIC, 0);
	SHOW(timerfd_settime(fd, 0, &soon, NULL));
	SHOW(read(fd, &count, sizeof count) + count);
	SHOW(timerfd_settime(fd, TFD_TIMER_ABSTIME, &soon, NULL));
	SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, -1));
	SHOW(timerfd_settime(fd, 0, &late, NULL));
	SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, 0));
	SHOW(timerfd_gettime(fd, &left) + (left.it_value.tv_sec > 0));

	timer_t timer;
	siginfo_t info;
	sigset_t set = block(SIG_BLOCK, SIGUSR2);
	SHOW(timer_create(CLOCK_REALTIME, &(struct sigevent){{42}, SIGUSR2, SIGEV_SIGNAL}, &timer));
	SHOW(timer_settime(timer, 0, &soon, NULL));
	SHOW(sigwaitinfo(&set, &info));
	SHOW(info.si_value.sival_int + (info.si_code == SI_TIMER));
	SHOW(timer_delete(timer));
	SHOW(alarm(1000));
	SHOW(alarm(0) > 0);
	SHOW(nanosleep(&(struct timespec){0, -1}, NULL));
}

static sem_t done;
static void post(union sigval value) { sem_post(&done); }
static void clean_up(void *text) { puts(text); }

static void *wait_for_ever(void *text) {
	pthread_cleanup_push(clean_up, text);
	sem_post(&done);
	for (;;) pause();
	pthread_cleanup_pop(0);
}

static void *outlive(void *first) {
	SHOW(pthread_join((pthread_t)first, NULL));
	return NULL;
}

static void threads(void) {
	pthread_t thread;
	void *result;
	sem_init(&done, 0, 0);
	pthread_create(&thread, NULL, wait_for_ever, "cancelled");
	sem_wait(&done);
	pthread_cancel(thread);
	SHOW(pthread_join(thread, &result) + (result == PTHREAD_CANCELED));
	SHOW(sem_timedwait(&done, &soon.it_value));

	timer_t timer;
	timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_THREAD, .sigev_notify_function = post}, &timer);
	timer_settime(timer, 0, &soon, NULL);
	SHOW(sem_wait(&done));
}

static void last_thread(void) {
	pthread_t thread;
	pthread_create(&thread, NULL, outlive, (void *)pthread_self());
	pthread_exit(NULL);
}

static void shared_memory(void) {
	int id = shmget(IPC_PRIVATE, 4096, 0600);
	sem_t *shared = shmat(id, NULL, 0);
	SHOW(shmctl(id, IPC_RMID, NULL));
	sem_init(shared, 1, 0);
	if (!fork()) _exit(sem_post(shared));
	SHOW(sem_wait(shared));
	SHOW(status_of(-1));
}

static char *program;

static void execute_file(const char *text, int mode) {
	FILE *file = fopen("script", "w");
	fprintf(file, text, program);
	fclose(file);
	chmod("script", mode);
	pid_t child = fork();
	if (!child) _exit(execve("./script", (char *[]){"name", "last", NULL}, NULL) ? errno : 0);
	SHOW(WEXITSTATUS(status_of(child)));
}

static void *execute_from_thread(void *unused) {
	execl(program, "name", "from a thread", NULL);
	return NULL;
}

static void executions(void) {
	execute_file("#!%s\n", 0755);
	execute_file("#! \t%s  one argument \t\nignored", 0755);
	execute_file("#!%s\n", 0644);
	execute_file("#!%s.missing\n", 0755);
	execute_file("#!\n", 0755);
	execute_file("#!./script\n", 0755);
	execute_file("echo no first line\n", 0755);
	pid_t child;
	SHOW(posix_spawn(&child, program, NULL, NULL, (char *[]){"name", "spawned", NULL}, NULL) ?: status_of(child));
	SHOW(system("echo piped | cat; exit 3"));
	signal(SIGUSR1, SIG_IGN);
	alarm(1000);
	pthread_create(&(pthread_t){0}, NULL, execute_from_thread, NULL);
	pause();
}

int main(int count, char **arguments) {
	setvbuf(stdout, NULL, _IONBF, 0);
	if (count > 1) {
		while (*++arguments) printf("[%s]", *arguments);
		printf(" alarm %d, ignores %d\n", alarm(0) > 0, signal(SIGUSR1, SIG_DFL) == SIG_IGN);
		return 0;
	}
	program = arguments[0];
	void (*const parts[])(void) = {exits, groups, signals, timers, threads, last_thread, shared_memory, executions};
	for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
		pid_t child = fork();
		if (!child) {
			parts[i]();
			_exit(0);
		}
		SHOW(status_of(child));
	}
}
