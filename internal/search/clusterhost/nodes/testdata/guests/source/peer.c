// Does to one socket what its arguments say, and prints each result with the seconds since the previous one.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char **words, data[1 << 20];
static int fd;
static struct sockaddr_storage sender;

static bool next_is(const char *word) { return !strcmp(*words, word) && words++; }
static int number(void) { return atoi(*words++); }

static void show(const char *what, long result) {
	static double before;
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	double now = t.tv_sec + t.tv_nsec / 1e9;
	if (what && result < 0) dprintf(1, "%s %s %.0fs\n", what, strerrorname_np(errno), now - before);
	else if (what) dprintf(1, "%s %ld %.0fs\n", what, result, now - before);
	before = now;
}

// open_socket takes a host and a port, and calls connect or bind.
static long open_socket(int type, int (*call)(int, __CONST_SOCKADDR_ARG, socklen_t), int user_timeout) {
	struct addrinfo *found;
	words += 2;
	errno = ENOENT;
	if (getaddrinfo(words[-2], words[-1], &(struct addrinfo){.ai_socktype = type}, &found)) return -1;
	fd = socket(found->ai_family, type, 0);
	if (user_timeout) setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &user_timeout, sizeof user_timeout);
	return call(fd, found->ai_addr, found->ai_addrlen);
}

static void show_name(const char *what, const void *address, int flags) {
	char name[NI_MAXHOST];
	int error = getnameinfo(address, sizeof(struct sockaddr_in6), name, sizeof name, NULL, 0, flags);
	dprintf(1, "%s %s\n", what, error ? gai_strerror(error) : name);
}

static void show_interfaces(void) {
	struct ifaddrs *all = NULL;
	getifaddrs(&all);
	for (; all; all = all->ifa_next)
		if (all->ifa_addr && all->ifa_addr->sa_family == AF_INET)
			show_name(all->ifa_name, all->ifa_addr, NI_NUMERICHOST);
	show("index", if_nametoindex("eth0"));
}

static void keep_alive(int seconds) {
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){1}, sizeof(int));
}

static long read_all(void) {
	long size = 0, part;
	while ((part = read(fd, data, sizeof data)) > 0) size += part;
	return part < 0 ? part : size;
}

static long echo(void) {
	long size = recvfrom(fd, data, sizeof data, 0, (struct sockaddr *)&sender, &(socklen_t){sizeof sender});
	return sendto(fd, data, size, 0, (struct sockaddr *)&sender, sizeof sender);
}

static void step(void) {
	if (next_is("dial")) show("dial", open_socket(SOCK_STREAM, connect, 0));
	else if (next_is("dial-within")) show("dial", open_socket(SOCK_STREAM, connect, 1000 * number()));
	else if (next_is("listen")) show("listen", open_socket(SOCK_STREAM, bind, 0) ?: listen(fd, 1));
	else if (next_is("udp-dial")) show("dial", open_socket(SOCK_DGRAM, connect, 0));
	else if (next_is("udp-bind")) show("bind", open_socket(SOCK_DGRAM, bind, 0));
	else if (next_is("accept")) fd = accept(fd, (struct sockaddr *)&sender, &(socklen_t){sizeof sender});
	else if (next_is("sender")) show_name("sender", &sender, NI_NAMEREQD);
	else if (next_is("interfaces")) show_interfaces();
	else if (next_is("keep-alive")) keep_alive(number());
	else if (next_is("read")) show("read", read(fd, data, sizeof data));
	else if (next_is("read-all")) show("read", read_all());
	else if (next_is("write")) show("write", write(fd, data, number()));
	else if (next_is("echo")) show("echo", echo());
	else if (next_is("close")) close(fd);
	else if (next_is("sleep")) sleep(number());
	else abort();
}

static void on_broken_pipe(int signal) { dprintf(1, "SIGPIPE\n"); }

int main(int count, char **arguments) {
	signal(SIGPIPE, on_broken_pipe);
	show(NULL, 0);
	for (words = arguments + 1; *words;) step();
	pause();
}
