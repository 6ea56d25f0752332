// The part of the world that is about the network. world_network_linux.go has the same layout.
#ifndef WINDTUNNEL_SHARED_NETWORK_H
#define WINDTUNNEL_SHARED_NETWORK_H

#include <stdint.h>

enum { MAX_SOCKETS = 4096, MAX_WAITERS = 1024, INBOX_SIZE = 128 << 10, OUTBOX_SIZE = 1 << 20 };

// SOCKETS is the object of a task that waits for nothing but simulated sockets, or for the result of a request.
enum { SOCKETS = 64 };

// The TCP options by which a connection gives up a silent peer, as in shm.Timeouts.
enum timeout { KEEP_ALIVE, KEEP_IDLE, KEEP_INTERVAL, KEEP_COUNT, USER_TIMEOUT, TIMEOUTS };

// The options that have an effect. They follow the timeouts, and others follow them, which are only stored.
enum option {
	SYN_COUNT = TIMEOUTS, REUSES_ADDRESS, REUSES_PORT, ONLY_IPV6, LINGERS, LINGER_TIME, SEND_BUFFER, RECEIVE_BUFFER,
	PACKET_INFO, PACKET_INFO6, STORED_OPTIONS, MAX_OPTIONS = 40,
};

enum protocol { TCP = 1, UDP, NETLINK };
enum socket_state { UNCONNECTED, LISTENING, CONNECTING, CONNECTED, ENDED };

// The kinds of changes that edge-triggered epoll tells apart.
enum edge { STATE_EDGE, INPUT_EDGE, OUTPUT_EDGE, EDGES };

// An IPv4 address is mapped to IPv6.
struct endpoint {
	uint8_t address[16];
	uint32_t port;
};

// A simulated socket. The library reads from it, and sets its options. The host makes all other changes.
struct socket {
	uint64_t inode;  // of the unix socket that stands for it in the kernel; 0: it waits to be accepted
	uint32_t serial; // tells it from earlier sockets in its slot; 0: the slot is free
	uint8_t protocol, state, is_ipv6;
	uint8_t bound_address, bound_port; // the program has chosen them
	uint8_t released_port;             // it still shows the ephemeral port of a connection that has ended
	uint8_t read_shut, write_shut, peer_ended;
	uint8_t connect_pending; // connect has not returned its result yet
	uint8_t wants_room;      // a write or a poll has found no room
	uint8_t is_incoming;
	uint8_t is_local;       // its peer is a socket of this guest
	uint8_t reports_commit; // the host wants to know when the next commit for it begins
	int32_t error;          // that the next call returns
	int32_t holder;         // the ID of a task that is blocked in a call on it, which keeps it open
	uint32_t listener;      // the serial of the socket in whose queue it waits
	uint32_t queued;        // connections that wait in its own queue
	uint32_t begin, end;    // of what is unread in its inbox
	uint32_t taken;         // bytes that the program has read, and the peer does not know of
	uint32_t in_flight;     // bytes that it has sent, and the peer has not confirmed
	uint32_t edges[EDGES];  // count the changes
	struct endpoint own, peer;
	int32_t options[MAX_OPTIONS];
	int64_t patience[2];                // SO_RCVTIMEO and SO_SNDTIMEO in ns; 0: none
	uint64_t waiters[MAX_WAITERS / 64]; // a bit for each task that the next change wakes
};

// In an inbox, this precedes each datagram. Both together are padded to a multiple of 4 bytes.
struct datagram {
	uint32_t size;
	struct endpoint from, to;
};

// A task waits for the result of each request but SEND_BYTES. FLUSH asks for nothing more than that.
enum request_kind { SEND_BYTES, FLUSH, BIND, LISTEN, CONNECT, DISCONNECT, SHUT_DOWN, SEND_DATAGRAM };
enum { PENDING = -1 }; // in place of a result

// In the outbox, a request is followed by its data, padded to a multiple of 4 bytes.
struct request {
	uint32_t kind, task, slot, serial, size;
	uint32_t how; // of SHUT_DOWN
	struct endpoint endpoint;
};

// What an epoll instance watches of a simulated socket. Only the library uses it.
struct interest {
	uint32_t epoll; // 0: the entry is free
	uint32_t slot, serial;
	int32_t fd;
	uint32_t events;
	uint32_t reported; // the sum of the edges when it was last reported
	uint64_t data;
};
enum { MAX_INTERESTS = 4 * MAX_SOCKETS };

// A connection of a guest that has the library preload.
struct connection {
	int64_t timeouts[TIMEOUTS];
	uint32_t peer_address, peer_port;
	int32_t owner;          // the real ID of the process that waits for it
	uint8_t reports_commit; // as in a socket
};

struct network {
	uint32_t address;
	uint32_t refused;  // attempts to reach another machine, under the library preload
	uint64_t instance; // tells this guest from all others on the real machine
	uint32_t last_serial, used_sockets, used_outbox;

	// Only the library uses these four.
	uint32_t last_epoll, used_interests;
	uint8_t awaits_room; // some task has waited to write to a pipe or a unix socket
	uint8_t uses_sigio;  // some pipe or unix socket has O_ASYNC

	uint8_t has_closed; // a descriptor of a socket, since the host has last looked for unused sockets

	struct {
		int32_t result; // of its request: 0, an errno or PENDING
		uint32_t epoll; // for which it waits
	} tasks[MAX_WAITERS];
	struct socket sockets[MAX_SOCKETS];
	struct interest interests[MAX_INTERESTS];
	struct connection connections[MAX_SOCKETS];
	uint8_t outbox[OUTBOX_SIZE];
	uint8_t inboxes[MAX_SOCKETS][INBOX_SIZE]; // memory that is not touched costs nothing
};

#endif
