// Descriptors and sockets. trap.h includes this.

enum { MAX_FDS = 16384 };
enum fd_kind { UNKNOWN, PLAIN, ON_DISK, RANDOM, PIPE, UNIX, DATAGRAM, UNCONNECTED, LISTENER, CONNECTION, LOOPBACK };
struct descriptor {
	uint8_t kind;
	uint16_t port, slot, peer_port;
	uint32_t dial, peer_address;
	int32_t timeouts[TIMEOUTS]; // that were set before it was connected
	int64_t patience[2];        // SO_RCVTIMEO and SO_SNDTIMEO
	struct open_file file;
};
struct descriptor *descriptor(long fd);
long set_kind(long fd, enum fd_kind kind);
long socket_call(struct call *c);

// dial.c
struct dial {
	uint16_t slot, port; // its index in the connections of the world, and the port of this side
	uint32_t number, filling;
};
struct sockaddr_un;
void address_in_folder(struct sockaddr_un *into, int port);
int dial(int fd, int owner, uint32_t address, int port, struct dial *made);
