// The part of the world that is about the network. world_network_linux.go has the same layout.
#ifndef WINDTUNNEL_SHARED_NETWORK_H
#define WINDTUNNEL_SHARED_NETWORK_H

#include <stdint.h>

enum { MAX_CONNECTIONS = 4096 };

// The TCP options by which a connection gives up a silent peer, as in shm.Timeouts.
enum timeout { KEEP_ALIVE, KEEP_IDLE, KEEP_INTERVAL, KEEP_COUNT, USER_TIMEOUT, TIMEOUTS };

struct connection {
	int64_t timeouts[TIMEOUTS];
	uint32_t peer_address, peer_port;
	int32_t owner;          // the real ID of the process that waits for it
	uint8_t reports_commit; // the host wants to know when the next commit for it begins
	uint8_t used;
};

struct network {
	uint32_t address;
	uint32_t refused;                 // attempts to reach a machine outside the cluster
	uint32_t dials;                   // connections that the guest has opened
	uint8_t answers[MAX_CONNECTIONS]; // to the latest dials, by their number: 0, or an errno
	struct connection connections[MAX_CONNECTIONS];
};

#endif
