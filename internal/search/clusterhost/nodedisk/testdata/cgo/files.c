#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

extern void callback(void);

int store(char *path, int syncs) {
	FILE *file = fopen(path, "w");
	if (!file || fputs("text", file) < 0 || fflush(file) || (syncs && fsync(fileno(file)))) return errno;
	return fclose(file);
}

int replace(char *from, char *to) { return rename(from, to) ? errno : 0; }

int loads(char *library) { return dlopen(library, RTLD_NOW) ? 0 : ENOENT; }

char *resolve(char *path) { return realpath(path, NULL); }

unsigned long draw(void) {
	unsigned long a, b;
	return read(open("/dev/urandom", O_RDONLY), &a, sizeof a) + getrandom(&b, sizeof b, 0) == 2 * sizeof a ? a ^ b : 0;
}

static volatile int handled;

static void handle(int signal) { handled = access("/link", F_OK) == 0; }

// One signal has a handler in C, and the other one in Go. Both are blocked at first.
int store_among_signals(char *path) {
	struct sigaction action = {.sa_handler = handle, .sa_flags = SA_ONSTACK};
	sigset_t old;
	sigfillset(&action.sa_mask);
	sigaction(SIGUSR1, &action, NULL);
	pthread_sigmask(SIG_BLOCK, &action.sa_mask, &old);
	raise(SIGUSR1);
	raise(SIGWINCH);
	int failed = store(path, 1) || handled;
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return failed || !handled;
}

int store_around_callback(char *path) {
	callback();
	return store(path, 1);
}

static void *sync_file(void *fd) { return (void *)(long)fsync((long)fd); }

int store_with_thread(char *path) {
	pthread_t thread;
	return store(path, 0) || pthread_create(&thread, NULL, sync_file, (void *)(long)open(path, O_WRONLY)) ||
	       pthread_join(thread, NULL);
}

int store_after_child(char *path) { return system("exit 0") || store(path, 1); }
