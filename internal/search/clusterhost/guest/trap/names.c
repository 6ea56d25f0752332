// The files that configure resolvers. They lead libc, and programs that resolve names themselves, to the name server
// that the host runs on each guest's loopback; see names_linux.go.
#include "trap.h"

static const struct {
	const char *path, *text;
} resolver_files[] = {
	{"/etc/hosts", "127.0.0.1 localhost\n::1 ip6-localhost ip6-loopback\n"},
	// Without a search list, resolvers would search the domain of the node's own name, in which all names exist.
	{"/etc/resolv.conf", "nameserver 127.0.0.11\nsearch invalid\noptions ndots:0\n"},
	{"/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\nservices: files\nprotocols: files\n"},
	{"/etc/host.conf", "multi on\n"},
	{"/etc/gai.conf", ""},
};

const char *resolver_file(const char *path) {
	for (size_t i = 0; i < COUNT(resolver_files); i++)
		if (!strcmp(path, resolver_files[i].path)) return resolver_files[i].text;
	return NULL;
}
