// The ioctl requests about network interfaces. A guest has the same two interfaces as a Go node; see also
// netlink_linux.go.
#include "trap.h"

#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

enum { INTERFACES = 2, NETMASK = 0xff000000 };

struct interface {
	const char *name;
	int index, flags, mtu, hardware;
	uint32_t address;
};

static struct interface interface_at(int index) {
	enum { UP = IFF_UP | IFF_RUNNING, SHARED_LINK = IFF_BROADCAST | IFF_MULTICAST };
	if (index == 1) return (struct interface){"lo", 1, UP | IFF_LOOPBACK, 65536, ARPHRD_LOOPBACK, INADDR_LOOPBACK};
	return (struct interface){"eth0", 2, UP | SHARED_LINK, 1500, ARPHRD_ETHER, world->network.address};
}

static void put_address(struct ifreq *into, uint32_t address) {
	struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr = {__builtin_bswap32(address)}};
	memcpy(&into->ifr_addr, &in, sizeof in);
}

static long list_interfaces(struct ifconf *list) {
	int count = list->ifc_req ? list->ifc_len / (int)sizeof(struct ifreq) : INTERFACES;
	if (count > INTERFACES) count = INTERFACES;
	for (int i = 0; list->ifc_req && i < count; i++) {
		list->ifc_req[i] = (struct ifreq){0};
		strcpy(list->ifc_req[i].ifr_name, interface_at(i + 1).name);
		put_address(&list->ifc_req[i], interface_at(i + 1).address);
	}
	list->ifc_len = count * sizeof(struct ifreq);
	return 0;
}

static void put_hardware_address(struct ifreq *into, const struct interface *i) {
	into->ifr_hwaddr = (struct sockaddr){.sa_family = i->hardware};
	if (i->hardware != ARPHRD_ETHER) return;
	into->ifr_hwaddr.sa_data[0] = 2; // locally administered
	memcpy(into->ifr_hwaddr.sa_data + 2, &(uint32_t){__builtin_bswap32(i->address)}, sizeof i->address);
}

static long describe(unsigned request, const struct interface *i, struct ifreq *into) {
	switch (request) {
	case SIOCGIFNAME:
		strcpy(into->ifr_name, i->name);
		return 0;
	case SIOCGIFINDEX:
		into->ifr_ifindex = i->index;
		return 0;
	case SIOCGIFFLAGS:
		into->ifr_flags = i->flags;
		return 0;
	case SIOCGIFMTU:
		into->ifr_mtu = i->mtu;
		return 0;
	case SIOCGIFADDR:
		put_address(into, i->address);
		return 0;
	case SIOCGIFNETMASK:
		put_address(into, NETMASK);
		return 0;
	case SIOCGIFBRDADDR:
		put_address(into, i->flags & IFF_BROADCAST ? i->address | ~NETMASK : 0);
		return 0;
	case SIOCGIFHWADDR:
		put_hardware_address(into, i);
		return 0;
	}
	return NOT_MINE;
}

// describe_interface handles an ioctl. For other requests it returns NOT_MINE, and its caller tries another handler.
long describe_interface(unsigned request, void *argument) {
	if (request < SIOCGIFNAME || request > SIOCGIFINDEX) return NOT_MINE;
	if (!argument) return -EFAULT;
	if (request == SIOCGIFCONF) return list_interfaces(argument);
	struct ifreq *named = argument;
	for (int index = 1; index <= INTERFACES; index++) {
		struct interface i = interface_at(index);
		bool by_index = request == SIOCGIFNAME;
		if (by_index ? named->ifr_ifindex == index : !strncmp(named->ifr_name, i.name, IFNAMSIZ))
			return describe(request, &i, named);
	}
	return -ENODEV;
}
