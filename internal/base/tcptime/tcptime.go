// Package tcptime says when the TCP of Linux retransmits, with its default settings.
//
// The simulated networks of sim and sim/cluster both use it, and internal/dev/e2e/kernelnet compares them with the
// kernel. A sender that gets no acknowledgement waits twice as long after each retransmission. So data does not arrive
// when an outage ends, but with the next retransmission, and an outage can last twice as long for a connection as for
// its link.
//
// The package has no clock and no random numbers. Where the kernel's result depends on its history, the caller draws.
package tcptime

import "time"

const (
	minTimeout = 200 * time.Millisecond // TCP_RTO_MIN
	maxTimeout = 120 * time.Second      // TCP_RTO_MAX
	delayedAck = 40 * time.Millisecond  // TCP_DELACK_MIN, which a sender measures as a part of the round trip

	// ConnectTimeout is the first retransmission timeout of a SYN.
	ConnectTimeout = time.Second

	// MaxRetransmissions is the number of retransmissions after which Linux gives up a connection: tcp_retries2.
	MaxRetransmissions = 15
	// MaxOrphanRetransmissions is that number for a connection that its process has closed: tcp_orphan_retries.
	MaxOrphanRetransmissions = 8
)

// FirstTimeout returns the range of a connection's retransmission timeout. It is the longest on a new connection, and
// falls while the round trip stays the same.
func FirstTimeout(roundTrip time.Duration) (shortest, longest time.Duration) {
	shortest, longest = roundTrip+minTimeout, roundTrip+delayedAck+max(minTimeout, 2*roundTrip)
	return shortest, longest + longest/8 // The kernel's timer wheel rounds up.
}

// Backoff returns the timeout that follows a number of retransmissions.
func Backoff(first time.Duration, retransmissions int) time.Duration {
	return min(first<<min(retransmissions, 10), maxTimeout)
}

// ConnectBackoff returns the range of the timeout that follows a number of retransmissions of a SYN.
func ConnectBackoff(retransmissions int) (shortest, longest time.Duration) {
	const linear = 4 // tcp_syn_linear_timeouts
	shortest = Backoff(ConnectTimeout, max(retransmissions-linear, 0))
	return shortest, shortest + shortest/8
}
