package transport

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/internal/base/peers"
)

// Config describes a node. Only Name is required; a zero in any other field means its default.
type Config struct {
	// Name is the sender's address that Recv returns at peers: 1 to 128 bytes, without ':', spaces and control
	// characters.
	Name string
	// Role is sent to peers, for their logs: up to 64 bytes of the same characters. It may be empty.
	Role string
	// Log receives the node's log records. nil discards them.
	Log *slog.Logger
	// Observe is called with every event that is passed to core.Env.Note, by the same task, before Note returns. Calls
	// from different tasks may overlap. If it is nil, Note writes debug records to Log.
	Observe func(Observation)
	// Perturb, if not 0, is the seed of short random delays at Yield and before locks, Send and Recv, for tests
	// that look for races. If it is 0, there are no delays.
	Perturb uint64

	// TLS encrypts connections and identifies peers by their certificates. nil: neither.
	TLS *TLS

	// MessageLimit bounds a message's body, in bytes: 1 to 64 MiB, default core.DefaultMessageLimit.
	MessageLimit int
	// QueueMessages and QueueBytes limit what waits to be written, for each priority class of each connection. Beyond
	// them Send returns core.ErrQueueFull. Defaults 16,384 messages and 16 MiB; QueueBytes must be at least
	// MessageLimit.
	QueueMessages int
	QueueBytes    int
	// Window limits the bytes that a peer may have sent and Recv has not taken yet, for each class of each
	// connection. A message counts as its body plus 64 bytes. At least MessageLimit plus 64 KiB, default
	// MessageLimit plus 1 MiB.
	Window int
	// Connections bounds the connections of an endpoint: 1 to 1,048,576, default 4,096.
	Connections int

	// HandshakeTimeout bounds a dial and the exchange of hellos. Default 5 s, at least 1 ms. The DNS lookup has a
	// separate timeout of 30 s.
	HandshakeTimeout time.Duration
	// KeepAlive is how long a connection may be silent although it is pinged. From then on, the side that has dialled
	// replaces the connection as soon as the peer responds on a new connection. A connection that stays silent for four
	// times as long is closed. Default 5 s, at least 1 ms.
	KeepAlive time.Duration
	// BackoffMin and BackoffMax limit the time before an address is dialled again after a failed dial. It doubles
	// with each failure and has jitter. Defaults 50 ms and 2 s.
	BackoffMin time.Duration
	BackoffMax time.Duration
	// Linger limits how long a closing endpoint continues to write what is queued. Default 1 s.
	Linger time.Duration
}

// Observation is an event that was passed to Note, with its time and node.
type Observation struct {
	At    core.Instant // the node's monotonic time
	Node  string
	Event core.Event
}

const (
	mebibyte        = 1 << 20
	messageCeiling  = 64 * mebibyte
	windowSlack     = 64 << 10
	nameCeiling     = 128
	roleCeiling     = 64
	messageOverhead = 64 // bytes of a window that a message takes besides its body: limits the number of small messages
	maxQueueCount   = 1 << 24
)

func (c Config) withDefaults() Config {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	orInt := func(field *int, value int) {
		if *field == 0 {
			*field = value
		}
	}
	orDuration := func(field *time.Duration, value time.Duration) {
		if *field == 0 {
			*field = value
		}
	}
	orInt(&c.MessageLimit, core.DefaultMessageLimit)
	orInt(&c.QueueMessages, 16384)
	orInt(&c.QueueBytes, max(16*mebibyte, c.MessageLimit))
	orInt(&c.Window, c.MessageLimit+mebibyte)
	orInt(&c.Connections, 4096)
	orDuration(&c.HandshakeTimeout, peers.HandshakeTimeout)
	orDuration(&c.KeepAlive, peers.KeepAlive)
	orDuration(&c.BackoffMin, peers.MinBackoff)
	orDuration(&c.BackoffMax, max(peers.MaxBackoff, c.BackoffMin))
	orDuration(&c.Linger, time.Second)
	return c
}

// validate checks a Config whose defaults are filled in.
func (c Config) validate() error {
	if err := checkName("Name", c.Name, 1, nameCeiling); err != nil {
		return err
	}
	if err := checkName("Role", c.Role, 0, roleCeiling); err != nil {
		return err
	}
	if err := c.TLS.validate(); err != nil {
		return err
	}
	ranges := []struct {
		field           string
		value, low, top int64
	}{
		{"MessageLimit", int64(c.MessageLimit), 1, messageCeiling},
		{"QueueMessages", int64(c.QueueMessages), 1, maxQueueCount},
		{"QueueBytes", int64(c.QueueBytes), int64(c.MessageLimit), 1 << 32},
		{"Window", int64(c.Window), int64(c.MessageLimit + windowSlack), 1 << 31},
		{"Connections", int64(c.Connections), 1, 1 << 20},
		{"HandshakeTimeout", int64(c.HandshakeTimeout), int64(time.Millisecond), int64(time.Hour)},
		{"KeepAlive", int64(c.KeepAlive), int64(time.Millisecond), int64(time.Hour)},
		{"BackoffMin", int64(c.BackoffMin), int64(time.Millisecond), int64(c.BackoffMax)},
		{"BackoffMax", int64(c.BackoffMax), int64(c.BackoffMin), int64(time.Hour)},
		{"Linger", int64(c.Linger), int64(time.Millisecond), int64(time.Hour)},
	}
	for _, r := range ranges {
		if r.value < r.low || r.value > r.top {
			return fmt.Errorf("transport: config: %s is %d, must be %d to %d", r.field, r.value, r.low, r.top)
		}
	}
	return nil
}

// grantSize returns the number of bytes that Recv takes before it grants the peer credit to send as many again. Grants
// are infrequent, but early enough that a message of any size fits into the peer's remaining window.
func (c Config) grantSize() int { return min(c.Window/4, c.Window-c.MessageLimit-messageOverhead) }

// checkName makes sure that names cannot be confused with addresses (no ':') and that log lines are readable.
func checkName(field, value string, low, top int) error {
	if len(value) < low || len(value) > top {
		return fmt.Errorf("transport: config: %s is %d bytes, must be %d to %d", field, len(value), low, top)
	}
	bad := strings.IndexFunc(value, func(r rune) bool { return r == ':' || r <= ' ' || r >= 0x7f })
	if bad >= 0 {
		return fmt.Errorf("transport: config: %s %q holds %q, must be printable ASCII without ':' and spaces",
			field, value, value[bad])
	}
	return nil
}
