// What a program sees of a UDP or a netlink socket. The host routes the datagrams; see udp_linux.go.
//
// submit sends a request to the host and waits for its result; add_request and await_result are those two steps. The
// unread datagrams of a socket are in its inbox, from s->begin to s->end.
#include "trap.h"

#include <netinet/in.h>

enum { MAX_DATAGRAM = 65535, LOOPBACK_INDEX = 1, ETHERNET_INDEX = 2 };

short datagram_events(const struct socket *s) { return POLLOUT | POLLWRBAND | (s->begin < s->end ? POLLIN : 0); }

static struct datagram_head *next_datagram(const struct socket *s) {
	return s->begin < s->end ? (struct datagram_head *)(inbox_of(s) + s->begin) : NULL;
}

size_t next_datagram_size(const struct socket *s) { return next_datagram(s) ? next_datagram(s)->size : 0; }

// add_control appends a control message after the first used bytes of the buffer, and returns the new number of used
// bytes.
static size_t add_control(struct msghdr *message, size_t used, int level, int type, const void *value, size_t size) {
	if (!message->msg_control || used + CMSG_SPACE(size) > message->msg_controllen) {
		message->msg_flags |= MSG_CTRUNC;
		return used;
	}
	struct cmsghdr *head = (struct cmsghdr *)((char *)message->msg_control + used);
	*head = (struct cmsghdr){.cmsg_len = CMSG_LEN(size), .cmsg_level = level, .cmsg_type = type};
	memcpy(CMSG_DATA(head), value, size);
	return used + CMSG_SPACE(size);
}

// describe_destination adds the control messages that tell a server to which of its addresses a datagram was sent.
static void describe_destination(const struct socket *s, const struct datagram_head *d, struct msghdr *message) {
	struct in6_pktinfo six;
	memcpy(&six.ipi6_addr, d->to.address, sizeof six.ipi6_addr);
	struct in_addr address = {six.ipi6_addr.s6_addr32[3]};
	six.ipi6_ifindex = __builtin_bswap32(address.s_addr) == world->network.address ? ETHERNET_INDEX : LOOPBACK_INDEX;
	struct in_pktinfo four = {six.ipi6_ifindex, address, address};
	size_t used = 0;
	if (s->options[PACKET_INFO6]) used = add_control(message, used, IPPROTO_IPV6, IPV6_PKTINFO, &six, sizeof six);
	if (s->options[PACKET_INFO] && IN6_IS_ADDR_V4MAPPED(&six.ipi6_addr))
		used = add_control(message, used, IPPROTO_IP, IP_PKTINFO, &four, sizeof four);
	message->msg_controllen = used;
}

static long receive(struct socket *s, struct transfer *t) {
	if (s->pending_error) return take_error(s);
	struct datagram_head *d = next_datagram(s);
	if (!d) return s->read_shut && !(t->flags & MSG_DONTWAIT) && !is_nonblocking(t->fd) ? 0 : -EAGAIN;
	size_t size = d->size < t->size ? d->size : t->size;
	copy_message(t, d + 1, size);
	t->message->msg_flags = size < d->size ? MSG_TRUNC : 0;
	if (t->message->msg_name) write_address(s, &d->from, t->message->msg_name, &t->message->msg_namelen);
	describe_destination(s, d, t->message);
	if (!(t->flags & MSG_PEEK)) s->begin += sizeof *d + (d->size + 3) / 4 * 4;
	return t->flags & MSG_TRUNC ? d->size : size;
}

// is_harmless is true for the control messages that make no difference here: a node has one address and one route.
static bool is_harmless(int level, int type) {
	if (level == IPPROTO_IP) return type == IP_PKTINFO || type == IP_TOS || type == IP_TTL;
	return level == IPPROTO_IPV6 && (type == IPV6_PKTINFO || type == IPV6_TCLASS || type == IPV6_HOPLIMIT);
}

static long check_controls(const struct msghdr *message) {
	const char *controls = message->msg_control;
	for (size_t at = 0; controls && at + sizeof(struct cmsghdr) <= message->msg_controllen;) {
		const struct cmsghdr *head = (const struct cmsghdr *)(controls + at);
		int level = head->cmsg_level, type = head->cmsg_type;
		if (head->cmsg_len < sizeof *head) return -EINVAL;
		if (!is_harmless(level, type)) return refuse_call(EINVAL, "sendmsg with control message", level, type);
		at += CMSG_ALIGN(head->cmsg_len);
	}
	return 0;
}

static long find_destination(const struct socket *s, const struct msghdr *message, struct endpoint *into) {
	if (s->protocol == NETLINK) return 0;
	if (message->msg_name && message->msg_namelen)
		return read_address(s, message->msg_name, message->msg_namelen, into) ?: into->port ? 0 : -EINVAL;
	if (s->state == CONNECTED) *into = s->peer;
	return 0; // If there is no destination, the host still binds the socket and then fails the send, as Linux does.
}

static long send_datagram(struct socket *s, struct transfer *t) {
	if (t->size > MAX_DATAGRAM) return -EMSGSIZE;
	if (t->flags & MSG_MORE) return refuse_call(EOPNOTSUPP, "MSG_MORE for a datagram", -1, -1);
	struct request request = {.kind = REQUEST_SEND_DATAGRAM, .size = t->size};
	long error = find_destination(s, t->message, &request.endpoint) ?: check_controls(t->message);
	if (error) return error;
	copy_message(t, add_request(s, request), t->size);
	return await_result() ?: (long)t->size;
}

long transfer_datagram(struct socket *s, struct transfer *t) {
	return t->direction == READING ? receive(s, t) : send_datagram(s, t);
}

long connect_datagrams(struct socket *s, const void *address, socklen_t size) {
	if (s->protocol == NETLINK) return 0;
	if (address && size >= sizeof(sa_family_t) && *(const sa_family_t *)address == AF_UNSPEC)
		return submit(s, (struct request){.kind = REQUEST_DISCONNECT});
	struct request request = {.kind = REQUEST_CONNECT};
	return read_address(s, address, size, &request.endpoint) ?: submit(s, request);
}
