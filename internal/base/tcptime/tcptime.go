// Package tcptime says when the TCP of Linux retransmits, with its default settings.
//
// The simulated networks of sim and sim/cluster both use it, and a test compares them with the kernel. A sender that
// gets no acknowledgement waits twice as long after each retransmission. So data does not arrive when an outage ends,
// but with the next retransmission, and an outage can last twice as long for a connection as for its link.
//
// The functions are pure. Where the kernel's result depends on its history, they return a range for the caller to draw.
package tcptime

import "time"

const (
	minTimeout = 200 * time.Millisecond // TCP_RTO_MIN
	maxTimeout = 120 * time.Second      // TCP_RTO_MAX

	// ConnectTimeout is the first retransmission timeout of a SYN.
	ConnectTimeout = time.Second
)

// FirstTimeout returns the range of a connection's retransmission timeout. It is the longest on a new connection, and
// falls while the round trip stays the same.
func FirstTimeout(roundTrip time.Duration) (shortest, longest time.Duration) {
	shortest, longest = roundTrip+minTimeout, roundTrip+max(minTimeout, 2*roundTrip)
	return shortest, longest + longest/8 // The kernel's timer wheel rounds up.
}

// Backoff returns the timeout that follows a number of retransmissions.
func Backoff(first time.Duration, retransmissions int) time.Duration {
	return min(first<<min(retransmissions, 10), maxTimeout)
}
