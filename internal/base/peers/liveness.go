package peers

import "time"

// The default times of a real endpoint.
const (
	KeepAlive        = 5 * time.Second
	HandshakeTimeout = 5 * time.Second
	BackoffMin       = 50 * time.Millisecond
	BackoffMax       = 2 * time.Second
)

// ChecksPerKeepAlive is how often Liveness.Check is called in a keep-alive interval. Silence is counted in checks, so
// that a process does not blame its peers for the time in which it did not run itself.
const ChecksPerKeepAlive = 10

// The checks without data after which each Action is due.
const (
	pingChecks   = 3
	probeChecks  = ChecksPerKeepAlive
	GiveUpChecks = 4 * ChecksPerKeepAlive
)

// Action is what the owner of a connection does after a check.
type Action uint8

// The actions.
const (
	Wait Action = iota
	Ping
	// Pong is sent without a ping, which may be queued behind the peer's data on a slow link.
	Pong
	// Probe begins to test, while the silence lasts, whether the peer responds on a new connection. If it does, and
	// the silence outlasts ProbeGrace, the connection is replaced: a firewall has forgotten it, or TCP is backing off
	// after an outage. Silence alone does not show that, because a paused peer is silent, too.
	Probe
	GiveUp
)

// Liveness is the failure detector of one connection.
type Liveness struct {
	Dialled bool // by this side; the other side cannot dial again

	silent     int // consecutive checks without received data
	unanswered int // checks with received data since data was last sent
}

// Check takes whether data was received and sent since the last check.
func (l *Liveness) Check(received, sent bool) Action {
	if sent {
		l.unanswered = 0
	}
	if received {
		l.silent = 0
		l.unanswered++
		if l.unanswered > pingChecks {
			return Pong
		}
		return Wait
	}
	l.silent++
	switch {
	case l.silent >= GiveUpChecks:
		return GiveUp
	case l.silent == probeChecks && l.Dialled:
		return Probe
	case l.silent%pingChecks == 0:
		return Ping
	}
	return Wait
}

// ProbeGrace returns how long a connection may stay silent after its peer has responded to a probe. A peer that took
// long for that is busy, and gets as long again.
func ProbeGrace(keepAlive, responseTime time.Duration) time.Duration {
	return max(keepAlive/ChecksPerKeepAlive/2, responseTime)
}

// Backoff returns the time before the next dial, which doubles with each earlier failure. Up to half of it is random,
// so that nodes that lost the same peer do not reconnect at the same time. random returns a number in [0, n).
func Backoff(shortest, longest time.Duration, failures int, random func(n int64) int64) time.Duration {
	d := shortest
	for ; failures > 0 && d < longest; failures-- {
		d *= 2
	}
	d = min(d, longest)
	return d/2 + time.Duration(random(int64(d/2)+1))
}

// HandshakeTimedOut reports whether a peer that closed the connection after some time may have done so because of its
// own timeout. Then the end says nothing about the protocol that the peer speaks.
func HandshakeTimedOut(after, timeout time.Duration) bool { return after >= timeout*4/5 }
