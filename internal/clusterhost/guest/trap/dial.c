// Connections to other nodes, and their names.
#include "trap.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/un.h>

// address_in_folder returns the unix socket that stands for a port. The host listens on port 0.
void address_in_folder(struct sockaddr_un *into, int port) {
	*into = (struct sockaddr_un){.sun_family = AF_UNIX};
	char *end = stpcpy(into->sun_path, world->folder);
	*end++ = '/';
	for (int unit = 10000; unit; unit /= 10)
		if (port >= unit || unit == 1) *end++ = '0' + port / unit % 10;
}

// dial connects a unix socket to the host, which asks the other node. A TCP socket is not writable until that has
// answered, so this one is filled. The host reads the filling when the connection is accepted, and hangs up otherwise.
int dial(int fd, int owner, uint32_t address, int port, struct dial *made) {
	if (address >> 24 != 10 || address == world->network.address) return world->network.refused++, -ECONNREFUSED;
	int slot = 0, room = 0;
	while (slot < MAX_CONNECTIONS && world->network.connections[slot].used) slot++;
	if (slot == MAX_CONNECTIONS) return -EADDRNOTAVAIL;
	struct sockaddr_un host;
	address_in_folder(&host, 0);
	long error = KERNEL(connect, fd, &host, sizeof host);
	if (error) return error;
	KERNEL(getsockopt, fd, SOL_SOCKET, SO_SNDBUF, &room, &(socklen_t){sizeof room});
	uint32_t number = ++world->network.dials;
	*made = (struct dial){slot, 32768 + number % 28000, number, room / 4 + 1};
	world->network.answers[number % MAX_CONNECTIONS] = EINPROGRESS;
	world->network.connections[slot] = (struct connection){{0, 7200, 75, 9, 0}, address, port, owner, false, true};
	KERNEL(write, fd, made, sizeof *made);
	static char filling[1 << 16];
	for (long left = made->filling, n = 1; left > 0 && n > 0; left -= n)
		n = KERNEL(write, fd, filling, left < (long)sizeof filling ? left : (long)sizeof filling);
	return 0;
}

static bool ends_in(const char *name, const char *domain) {
	return strlen(name) >= strlen(domain) && !strcasecmp(name + strlen(name) - strlen(domain), domain);
}

// address_of is shm.AddressOf, or 0 unless shm.IsNodeName.
static uint32_t address_of(const char *name) {
	uint32_t hash = 2166136261;
	bool letters = false;
	for (const char *at = name; *at; at++) {
		char c = *at >= 'A' && *at <= 'Z' ? *at + 'a' - 'A' : *at;
		bool letter = c >= 'a' && c <= 'z';
		if (!letter && !strchr("0123456789-_.", c)) return 0;
		letters |= letter;
		hash = (hash ^ c) * 16777619;
	}
	bool local = !strchr(name, '.') || ends_in(name, ".test") || ends_in(name, ".example") || ends_in(name, ".cluster.local");
	if (!letters || !local || strlen(name) > 63) return 0;
	return 10 << 24 | (1 + hash % 254) << 16 | (1 + (hash >> 8) % 254) << 8 | (1 + (hash >> 16) % 254);
}

// libc gets numbers only: it would ask the real network for a name.
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
	__typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
	struct addrinfo numeric = hints ? *hints : (struct addrinfo){0};
	bool looks_up = host && !(numeric.ai_flags & AI_NUMERICHOST), connects = looks_up && !(numeric.ai_flags & AI_PASSIVE);
	char text[INET_ADDRSTRLEN];
	if (host && !strcmp(host, "localhost"))
		host = "127.0.0.1";
	else if (looks_up && address_of(host))
		host = inet_ntop(AF_INET, &(uint32_t){htonl(address_of(host))}, text, sizeof text);
	numeric.ai_flags = (numeric.ai_flags & ~AI_ADDRCONFIG) | AI_NUMERICHOST;
	int error = real(host, service, &numeric, found);
	if (error == EAI_NONAME && connects) world->network.refused++;
	return error;
}
