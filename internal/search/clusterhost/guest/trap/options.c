// The options of simulated sockets. They have Linux's default values, whatever the machine's settings are.
#include "trap.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

enum { SEGMENT_SIZE = 1448, MIN_SEND_BUFFER = 4608, MIN_RECEIVE_BUFFER = 2304 };

// An option is a flag if it has no maximum.
static const struct known_option {
	int level, name, initial, minimum, maximum;
} known_options[] = {
	[KEEP_ALIVE] = {.level = SOL_SOCKET, .name = SO_KEEPALIVE},
	[KEEP_IDLE] = {IPPROTO_TCP, TCP_KEEPIDLE, 7200, 1, 32767},
	[KEEP_INTERVAL] = {IPPROTO_TCP, TCP_KEEPINTVL, 75, 1, 32767},
	[KEEP_COUNT] = {IPPROTO_TCP, TCP_KEEPCNT, 9, 1, 127},
	[USER_TIMEOUT] = {IPPROTO_TCP, TCP_USER_TIMEOUT, 0, 0, INT_MAX},
	[SYN_COUNT] = {IPPROTO_TCP, TCP_SYNCNT, 6, 1, 127},
	[REUSES_ADDRESS] = {.level = SOL_SOCKET, .name = SO_REUSEADDR},
	[REUSES_PORT] = {.level = SOL_SOCKET, .name = SO_REUSEPORT},
	[ONLY_IPV6] = {.level = IPPROTO_IPV6, .name = IPV6_V6ONLY},
	[LINGERS] = {.level = -1}, // these two are the parts of SO_LINGER
	[LINGER_TIME] = {.level = -1},
	[SEND_BUFFER] = {SOL_SOCKET, SO_SNDBUF, DEFAULT_BUFFER, INT_MIN, INT_MAX},
	[RECEIVE_BUFFER] = {SOL_SOCKET, SO_RCVBUF, DEFAULT_BUFFER, INT_MIN, INT_MAX},
	[PACKET_INFO] = {.level = IPPROTO_IP, .name = IP_PKTINFO},
	[PACKET_INFO6] = {.level = IPPROTO_IPV6, .name = IPV6_RECVPKTINFO},

	// These tune what the simulation does not have: packets, acknowledgements and routers.
	[STORED_OPTIONS] = {.level = SOL_SOCKET, .name = SO_BROADCAST},
	{.level = SOL_SOCKET, .name = SO_OOBINLINE},
	{SOL_SOCKET, SO_PRIORITY, 0, 0, INT_MAX},
	{.level = IPPROTO_TCP, .name = TCP_NODELAY},
	{.level = IPPROTO_TCP, .name = TCP_CORK},
	{.level = IPPROTO_TCP, .name = TCP_QUICKACK, .initial = 1},
	{IPPROTO_TCP, TCP_DEFER_ACCEPT, 0, INT_MIN, INT_MAX},
	{IPPROTO_TCP, TCP_FASTOPEN, 0, 0, INT_MAX},
	{IPPROTO_TCP, TCP_MAXSEG, SEGMENT_SIZE, 0, 32767},
	{IPPROTO_TCP, TCP_NOTSENT_LOWAT, 0, INT_MIN, INT_MAX},
	{IPPROTO_TCP, TCP_LINGER2, 60, INT_MIN, INT_MAX},
	{IPPROTO_IP, IP_TOS, 0, INT_MIN, INT_MAX},
	{IPPROTO_IP, IP_TTL, 64, -1, 255},
	{IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_WANT, 0, IP_PMTUDISC_OMIT},
	{.level = IPPROTO_IP, .name = IP_RECVERR},
	{.level = IPPROTO_IP, .name = IP_FREEBIND},
	{.level = IPPROTO_IP, .name = IP_BIND_ADDRESS_NO_PORT},
	{.level = IPPROTO_IP, .name = IP_MULTICAST_ALL, .initial = 1},
	{IPPROTO_IPV6, IPV6_TCLASS, 0, -1, 255},
	{IPPROTO_IPV6, IPV6_UNICAST_HOPS, 64, -1, 255},
	{IPPROTO_IPV6, IPV6_MULTICAST_HOPS, 1, -1, 255},
	{IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_WANT, 0, IPV6_PMTUDISC_OMIT},
	{.level = IPPROTO_IPV6, .name = IPV6_RECVERR},
	{.level = IPPROTO_IPV6, .name = IPV6_MULTICAST_ALL, .initial = 1},
};
enum { KNOWN_OPTIONS = COUNT(known_options) };
_Static_assert((int)KNOWN_OPTIONS <= (int)MAX_OPTIONS, "a socket has no room for some options");

void set_default_options(struct socket *s) {
	for (int i = 0; i < KNOWN_OPTIONS; i++) s->options[i] = known_options[i].initial;
}

static int find_option(int level, int name) {
	for (int i = 0; i < KNOWN_OPTIONS && level >= 0; i++)
		if (known_options[i].level == level && known_options[i].name == name) return i;
	return -1;
}

static bool lacks_level(const struct socket *s, int level) {
	return (level == IPPROTO_TCP && s->protocol != TCP) || (level == IPPROTO_IPV6 && !s->is_ipv6);
}

// read_patience parses the value of SO_RCVTIMEO or SO_SNDTIMEO. A socket's patience is that timeout in nanoseconds, or
// 0 for none.
long read_patience(const void *value, socklen_t size, int64_t *patience) {
	const struct timeval *t = value;
	if (size < sizeof *t) return -EINVAL;
	if (!t) return -EFAULT;
	if (t->tv_usec < 0 || t->tv_usec >= 1000000) return -EDOM;
	*patience = t->tv_sec < 0 ? 1000 : nanoseconds(&(struct timespec){t->tv_sec, t->tv_usec * 1000});
	if (*patience == NEVER) *patience = 0;
	return 0;
}

// copy_option copies as much of a value as *room allows. Unlike copy_result, it sets *room to the size that it has
// copied instead of the whole size.
static long copy_option(void *into, socklen_t *room, const void *value, socklen_t size) {
	return copy_result(into, room, value, room && *room < size ? *room : size);
}

static long copy_number(void *into, socklen_t *room, int value) {
	return copy_option(into, room, &value, sizeof value);
}

// write_patience returns a timeout to the caller of getsockopt, as a struct timeval.
long write_patience(int64_t patience, void *value, socklen_t *size) {
	struct timeval t = {patience / SECOND, patience % SECOND / 1000};
	return copy_option(value, size, &t, sizeof t);
}

static long set_linger(struct socket *s, const struct linger *linger, socklen_t size) {
	if (size < sizeof *linger) return -EINVAL;
	s->options[LINGERS] = linger->l_onoff != 0;
	if (linger->l_onoff) s->options[LINGER_TIME] = linger->l_linger;
	return 0;
}

// buffer_size returns the size that a request for a buffer gets. Like Linux, it caps the request and doubles it.
static int buffer_size(unsigned wanted, int minimum) {
	int size = 2 * (wanted < DEFAULT_BUFFER ? wanted : DEFAULT_BUFFER);
	return size > minimum ? size : minimum;
}

static long set_number(struct socket *s, int index, int value) {
	const struct known_option *o = &known_options[index];
	if (!o->maximum) value = value != 0;
	else if (value < o->minimum || value > o->maximum) return -EINVAL;
	// A bound socket cannot change this. With released_port, it only still shows the port of an ended connection.
	if (index == ONLY_IPV6 && s->local_end.port && !s->released_port) return -EINVAL;
	if (index == SEND_BUFFER) value = buffer_size(value, MIN_SEND_BUFFER);
	if (index == RECEIVE_BUFFER) value = buffer_size(value, MIN_RECEIVE_BUFFER);
	s->options[index] = value;
	return 0;
}

long set_option(struct socket *s, int level, int name, const void *value, socklen_t size) {
	if (lacks_level(s, level)) return -ENOPROTOOPT;
	if (!value) return size ? -EFAULT : -EINVAL;
	if (level == SOL_SOCKET && name == SO_RCVTIMEO) return read_patience(value, size, &s->io_timeouts[READING]);
	if (level == SOL_SOCKET && name == SO_SNDTIMEO) return read_patience(value, size, &s->io_timeouts[WRITING]);
	if (level == SOL_SOCKET && name == SO_LINGER) return set_linger(s, value, size);
	if (level == IPPROTO_TCP && name == TCP_CONGESTION) return 0;
	int index = find_option(level, name);
	if (index < 0) return refuse_call(ENOPROTOOPT, "setsockopt", level, name);
	if (size >= sizeof(int)) return set_number(s, index, *(const int *)value);
	return level == IPPROTO_IP && size ? set_number(s, index, *(const uint8_t *)value) : -EINVAL;
}

static int tcp_state(const struct socket *s) {
	switch (s->state) {
	case LISTENING:
		return TCP_LISTEN;
	case CONNECTING:
		return TCP_SYN_SENT;
	case CONNECTED:
		return s->peer_ended ? TCP_CLOSE_WAIT : s->write_shut ? TCP_FIN_WAIT2 : TCP_ESTABLISHED;
	}
	return TCP_CLOSE;
}

static long get_tcp_info(const struct socket *s, void *value, socklen_t *size) {
	struct tcp_info info = {
		.tcpi_state = tcp_state(s), .tcpi_snd_mss = SEGMENT_SIZE, .tcpi_rcv_mss = SEGMENT_SIZE, .tcpi_snd_cwnd = 10,
		.tcpi_unacked = s->queued,
	};
	return copy_option(value, size, &info, sizeof info);
}

// get_property gets an option of SOL_SOCKET that is not just a stored number. For any other option it returns NOT_MINE,
// and the caller goes on looking.
static long get_property(struct socket *s, int name, void *value, socklen_t *size) {
	switch (name) {
	case SO_ERROR:
		return copy_number(value, size, -take_error(s));
	case SO_TYPE:
		return copy_number(value, size, s->protocol == TCP ? SOCK_STREAM : s->protocol == UDP ? SOCK_DGRAM : SOCK_RAW);
	case SO_DOMAIN:
		return copy_number(value, size, s->protocol == NETLINK ? AF_NETLINK : s->is_ipv6 ? AF_INET6 : AF_INET);
	case SO_PROTOCOL:
		return copy_number(value, size, s->protocol == TCP ? IPPROTO_TCP : s->protocol == UDP ? IPPROTO_UDP : 0);
	case SO_ACCEPTCONN:
		return copy_number(value, size, s->state == LISTENING);
	case SO_INCOMING_NAPI_ID: // Java probes whether this option exists
		return copy_number(value, size, 0);
	case SO_RCVLOWAT:
	case SO_SNDLOWAT:
		return copy_number(value, size, 1);
	case SO_LINGER:
		return copy_option(value, size, &s->options[LINGERS], sizeof(struct linger));
	case SO_PEERCRED:
		return copy_option(value, size, &(struct ucred){0, -1, -1}, sizeof(struct ucred));
	case SO_RCVTIMEO:
	case SO_SNDTIMEO:
		return write_patience(s->io_timeouts[name == SO_RCVTIMEO ? READING : WRITING], value, size);
	}
	return NOT_MINE;
}

long get_option(struct socket *s, int level, int name, void *value, socklen_t *size) {
	static const char congestion[16] = "cubic";
	if (lacks_level(s, level)) return s->is_ipv6 ? -ENOPROTOOPT : -EOPNOTSUPP;
	long result = level == SOL_SOCKET ? get_property(s, name, value, size) : NOT_MINE;
	if (result != NOT_MINE) return result;
	if (level == IPPROTO_TCP && name == TCP_INFO) return get_tcp_info(s, value, size);
	if (level == IPPROTO_TCP && name == TCP_CONGESTION) return copy_option(value, size, congestion, sizeof congestion);
	if (level == IPPROTO_IP && name == IP_OPTIONS) return copy_option(value, size, "", 0);
	int index = find_option(level, name);
	if (index < 0) return refuse_call(ENOPROTOOPT, "getsockopt", level, name);
	return copy_number(value, size, s->options[index]);
}
