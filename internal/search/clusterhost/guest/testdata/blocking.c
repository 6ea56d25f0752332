// Sockets, pipes and locks between processes, with calls that wait. It prints the same on Linux and as a guest.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LARGE = 12 << 20 }; // more than any buffers hold
static char data[LARGE], copy[LARGE + 1];
static struct sockaddr_in address = {.sin_family = AF_INET};
static int listener;

static void show(const char *what, long result) {
	if (result < 0) dprintf(1, "%s: %s\n", what, strerrorname_np(errno));
	else dprintf(1, "%s: %ld\n", what, result);
}

static int status_of_child(void) {
	int status;
	wait(&status);
	return status;
}

static int dial(void) {
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	return connect(fd, (struct sockaddr *)&address, sizeof address) ?: fd;
}

static void open_tcp(int ends[2]) {
	ends[0] = dial();
	ends[1] = accept(listener, NULL, NULL);
}

static void open_unix(int ends[2]) {
	struct sockaddr_un name = {AF_UNIX, "\0abstract"}, found = {0};
	socklen_t size = sizeof(sa_family_t) + 9, found_size = sizeof found;
	int server = socket(AF_UNIX, SOCK_STREAM, 0);
	show("listen at an abstract name", bind(server, (struct sockaddr *)&name, size) ?: listen(server, 1));
	ends[0] = socket(AF_UNIX, SOCK_STREAM, 0);
	connect(ends[0], (struct sockaddr *)&name, size);
	ends[1] = accept(server, NULL, NULL);
	getpeername(ends[0], (struct sockaddr *)&found, &found_size);
	show(found.sun_path + 1, found_size);
	close(server);
}

static void open_pipe(int ends[2]) { pipe(ends); }

// A child writes more than fits, and its exit ends the stream.
static void stream(void (*open_ends)(int[2])) {
	int ends[2];
	open_ends(ends);
	if (!fork()) _exit(write(ends[1], data, LARGE) != LARGE);
	close(ends[1]);
	long size = 0;
	for (long part; (part = read(ends[0], copy + size, LARGE - size > 5000 ? 5000 : LARGE - size + 1)) > 0;)
		size += part;
	show("streamed", size);
	show("differs", memcmp(data, copy, LARGE) != 0);
	show("writer", status_of_child());
	close(ends[0]);
}

static void ignore(int signal) {}

static void time_out(void (*open_ends)(int[2])) {
	int ends[2];
	struct timeval brief = {.tv_usec = 20000};
	open_ends(ends);
	setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &brief, sizeof brief);
	setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &brief, sizeof brief);
	int other = dup(ends[0]);
	show("read with a timeout", read(other, copy, 1));
	show("write with a timeout is short", write(other, data, LARGE) < LARGE);
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, NULL);
	ualarm(10000, 10000);
	show("interrupted read", read(ends[1], copy, 0) ?: recv(ends[1], copy, LARGE, MSG_WAITALL) < LARGE);
	show("interrupted accept", accept(listener, NULL, NULL));
	ualarm(0, 0);
	close(other);
	close(ends[0]);
	close(ends[1]);
}

// An edge-triggered writer that has filled its socket learns when there is room.
static void wait_for_room(void) {
	int ends[2], epoll = epoll_create1(0);
	struct epoll_event event = {EPOLLOUT | EPOLLET};
	open_tcp(ends);
	if (!fork()) _exit(recv(ends[1], copy, LARGE, MSG_WAITALL) != LARGE);
	epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event);
	for (long size = 0; size < LARGE && epoll_wait(epoll, &event, 1, -1) == 1;)
		for (long part; size < LARGE && (part = send(ends[0], data + size, LARGE - size, MSG_DONTWAIT)) > 0;)
			size += part;
	show("reader", status_of_child());
	close(ends[0]);
	close(ends[1]);
	close(epoll);
}

// Workers accept from one socket, in a program that they have executed.
static void share_listener(char *self) {
	enum { WORKERS = 3 };
	char number[16];
	snprintf(number, sizeof number, "%d", listener);
	for (int i = 0; i < WORKERS; i++)
		if (!fork()) execl(self, self, number, NULL);
	for (int i = 0; i < WORKERS; i++) {
		int fd = dial();
		show("from a worker", recv(fd, copy, 100, MSG_WAITALL));
		close(fd);
	}
	for (int i = 0; i < WORKERS; i++) show("worker", status_of_child());
}

static int work(int inherited) {
	int fd = accept4(inherited, NULL, NULL, SOCK_CLOEXEC), kept = dup(fd);
	write(kept, "hello", 5);
	dup2(1, kept);
	return execl("/bin/true", "true", NULL);
}

static void send_file(void) {
	enum { SIZE = 1 << 20, SKIPPED = 7 };
	int ends[2], file = open("file", O_RDWR | O_CREAT, 0600);
	open_tcp(ends);
	write(file, data, SIZE);
	off_t offset = SKIPPED;
	if (!fork()) _exit(sendfile(ends[0], file, &offset, LARGE) != SIZE - SKIPPED || offset != SIZE);
	close(ends[0]);
	show("sent from a file", recv(ends[1], copy, LARGE, MSG_WAITALL));
	show("differs", memcmp(data + SKIPPED, copy, SIZE - SKIPPED) != 0);
	show("sender", status_of_child());
	if (!fork())
		for (;;) write(ends[1], data, 1);
	show("writer to a closed socket", status_of_child());
	close(ends[1]);
	close(file);
}

static void wait_for_lock(void) {
	int file = open("file", O_RDWR), ready[2];
	struct flock lock = {.l_type = F_WRLCK};
	pipe(ready);
	pid_t child = fork();
	if (!child) {
		fcntl(file, F_SETLK, &lock);
		write(ready[1], "", 1);
		usleep(10000);
		_exit(pwrite(file, "!", 1, 0) != 1 || close(file) || read(ready[0], copy, 1) != 1);
	}
	read(ready[0], copy, 1);
	show("lock", fcntl(file, F_SETLKW, &lock));
	show("after the child", pread(file, copy, 1, 0) == 1 && *copy == '!');
	write(ready[1], "", 1);
	show("holder", status_of_child());
}

static void *wait_in_epoll(void *epoll) {
	return (void *)(long)epoll_wait(*(int *)epoll, &(struct epoll_event){0}, 1, -1);
}

static void add_while_waiting(void) {
	int ends[2], epoll = epoll_create1(0);
	pthread_t thread;
	void *result;
	open_tcp(ends);
	pthread_create(&thread, NULL, wait_in_epoll, &epoll);
	usleep(1000);
	epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &(struct epoll_event){EPOLLIN});
	usleep(1000);
	write(ends[1], "", 1);
	pthread_join(thread, &result);
	show("events for another thread", (long)result);
	show("poll of an epoll", poll(&(struct pollfd){epoll, POLLIN}, 1, -1));
}

static void share_port(void) {
	struct sockaddr_in shared = {AF_INET, htons(7000)};
	for (int i = 0; i < 3; i++) {
		int fd = socket(AF_INET, SOCK_STREAM, 0);
		setsockopt(fd, SOL_SOCKET, i < 2 ? SO_REUSEPORT : SO_REUSEADDR, &(int){1}, sizeof(int));
		show("shared port", bind(fd, (struct sockaddr *)&shared, sizeof shared) ?: listen(fd, 1));
	}
}

// The library has descriptors from 1000 on. A program may use more than that, and may set flags for all numbers.
static void use_many_descriptors(void) {
	enum { LAST = 1015 };
	int fds[LAST], count = 0, failures = 0;
	while ((fds[count++] = dup(listener)) < LAST) {}
	while (count) failures += close(fds[--count]) != 0;
	show("failed closes", failures);
	if (!fork()) {
		for (int fd = 3; fd <= LAST; fd++) fcntl(fd, F_SETFD, FD_CLOEXEC);
		execl("/bin/true", "true", NULL);
	}
	show("child without descriptors", status_of_child());
}

int main(int count, char **arguments) {
	if (count > 1) return work(atoi(arguments[1]));
	for (int i = 0; i < LARGE; i++) data[i] = i % 251;
	listener = socket(AF_INET, SOCK_STREAM, 0);
	listen(listener, 10);
	getsockname(listener, (struct sockaddr *)&address, &(socklen_t){sizeof address});
	stream(open_tcp);
	stream(open_unix);
	stream(open_pipe);
	time_out(open_tcp);
	time_out(open_unix);
	wait_for_room();
	share_listener(arguments[0]);
	send_file();
	wait_for_lock();
	add_while_waiting();
	share_port();
	use_many_descriptors();
	show("done", 0);
}
