package peers

import "time"

// The default times of an endpoint.
const (
	KeepAlive        = 5 * time.Second
	HandshakeTimeout = 5 * time.Second
	MinBackoff       = 50 * time.Millisecond
	MaxBackoff       = 2 * time.Second
	// LookupTimeout is long enough for a resolver to give up two name servers, each after 5 s, several times.
	LookupTimeout = 30 * time.Second
)

// ChecksPerKeepAlive is how often Liveness.Check is called in a keep-alive interval. Silence is counted in checks, so
// that a process does not blame its peers for the time in which it did not run itself.
const ChecksPerKeepAlive = 10

// The number of checks without received data after which each Action is due.
const (
	pingChecks   = 3
	probeChecks  = ChecksPerKeepAlive
	GiveUpChecks = 4 * ChecksPerKeepAlive
)

const (
	doubtChecks  = pingChecks + 2 // A peer that receives our data is never silent for longer.
	lookupChecks = 5              // checks from one ProbeName to the next
)

// Action is what the owner of a connection does after a check.
type Action uint8

// The actions.
const (
	Wait Action = iota
	Ping
	// Pong is sent without a ping, which may be queued behind the peer's data on a slow link.
	Pong
	// Probe tests whether the peer responds on a new connection to its known address. If it does, and no pong comes
	// within ProbeGrace, the connection is replaced: a firewall has forgotten it, or TCP is backing off after an
	// outage. Silence alone does not show that, because a paused peer is silent, too. TCP also backs off its connection
	// requests, so each check starts a new request. Only one probe at a time waits for a response.
	Probe
	// ProbeName is Probe after a lookup, which finds a peer that has moved. Few probes do that, because the name server
	// may be unreachable as well.
	ProbeName
	GiveUp
)

// Liveness is the failure detector of one connection.
type Liveness struct {
	Dialled bool // whether this side has dialled; the other side cannot dial again

	checked    Traffic // what had been received at the previous check
	doubted    int     // checks since the connection was last known to work in both directions
	ponged     bool    // one pong has arrived since the connection became suspect
	silent     int     // consecutive checks without received data
	unanswered int     // checks with received data since data was last sent
}

// Traffic counts what a connection has received.
type Traffic struct{ Reads, Pongs uint64 }

// Check takes what was received so far, and whether data was sent since the last check.
func (l *Liveness) Check(now Traffic, sent bool) Action {
	received, ponged := now.Reads != l.checked.Reads, now.Pongs != l.checked.Pongs
	l.checked, l.silent, l.doubted = now, l.silent+1, l.doubted+1
	if sent {
		l.unanswered = 0
	}
	if received {
		l.silent, l.unanswered = 0, l.unanswered+1
	}
	// Each direction backs off on its own. So after an outage, only a pong shows that the peer receives again, too.
	// The first pong may be from before the outage, so two are needed.
	switch {
	case received && l.doubted <= doubtChecks, ponged && l.ponged:
		l.doubted, l.ponged = 0, false
	case ponged:
		l.ponged = true
		return Ping
	}
	switch {
	case l.silent >= GiveUpChecks:
		return GiveUp
	case l.doubted >= probeChecks && l.Dialled:
		if (l.doubted-probeChecks)%lookupChecks == lookupChecks/2 {
			return ProbeName
		}
		return Probe
	case received && l.unanswered > pingChecks:
		return Pong
	case !received && l.silent%pingChecks == 0:
		return Ping
	}
	return Wait
}

// ProbeTimeout returns how long a probe may take to connect.
func ProbeTimeout(keepAlive time.Duration) time.Duration { return keepAlive / 2 }

// ProbeGrace returns how long a connection may stay silent after its peer has responded to a probe. It is at least the
// probe's response time, because a slow response means that the peer is busy.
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
