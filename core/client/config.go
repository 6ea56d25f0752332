package client

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
)

// Config is a client's configuration. Start from DefaultConfig; New refuses a value out of its bounds.
type Config struct {
	Listen string       // "host:port"; port 0 for any
	Gate   core.Address // the gate's "host:port"; or the addresses of several gates, separated by commas

	// CancelUnattended has the gate cancel a submitted job when no client has followed it for this long: 0 for
	// never, or 2*Silence + CallTimeout to 24 h. Any client that follows the job counts.
	CancelUnattended time.Duration

	CallTimeout time.Duration // for one response of the gate: 10 ms to 1 min
	SubmitTries int           // maximum attempts of a submission or cancellation: 1 to 1,000
	RetryMost   time.Duration // maximum wait before a retry: 1 ms to 1 min
	Silence     time.Duration // time without a push until a session (one followed job) resubscribes: 100 ms to 10 min
	// GateTimeout is how long a session goes without a response or a push from the gate before it ends with
	// ErrGateGone: 1 s to 24 h; 0: it never does.
	GateTimeout time.Duration
	Queue       int // window pushes waiting for one subscription's callback: 2 to 65,536
	// Windows is how many windows of a job have their counts kept: 64 to 1,000,000. It should be at least twice the
	// number of windows that the gate may still revise; otherwise late revisions of the oldest windows do not count.
	Windows int
	// StopWithin is how long a client that is shut down waits for callbacks to receive the queued pushes: 0
	// (not at all) to 10 min.
	StopWithin time.Duration
}

// These are the minimum values of Config.Queue and Config.Silence. Rare branches use them, too.
const (
	minQueue   = 2
	minSilence = 100 * time.Millisecond
)

// DefaultConfig returns the default configuration. The caller must set Gate.
func DefaultConfig() Config {
	return Config{
		Listen:      "127.0.0.1:0",
		CallTimeout: 5 * time.Second,
		SubmitTries: 10,
		RetryMost:   2 * time.Second,
		Silence:     5 * time.Second,
		GateTimeout: 45 * time.Second,
		Queue:       1024,
		Windows:     1 << 16,
		StopWithin:  30 * time.Second,
	}
}

func (c Config) validate() error {
	if c.Listen == "" || c.Gate == "" {
		return fmt.Errorf("client: listen %q and gate %q must both be set", c.Listen, c.Gate)
	}
	for _, f := range []struct {
		name            string
		value, min, max time.Duration
	}{
		{"call timeout", c.CallTimeout, 10 * time.Millisecond, time.Minute},
		{"longest retry", c.RetryMost, time.Millisecond, time.Minute},
		{"silence", c.Silence, minSilence, 10 * time.Minute},
		{"gate timeout", c.GateTimeout, 0, 24 * time.Hour},
		{"stop within", c.StopWithin, 0, 10 * time.Minute},
	} {
		if f.value < f.min || f.value > f.max {
			return fmt.Errorf("client: %s is %v, must be %v to %v", f.name, f.value, f.min, f.max)
		}
	}
	shortest := 2*c.Silence + c.CallTimeout
	if d := c.CancelUnattended; d != 0 && (d < shortest || d > 24*time.Hour) {
		return fmt.Errorf("client: cancel unattended is %v, must be 0 for never, or %v to 24h", d, shortest)
	}
	if c.GateTimeout > 0 && c.GateTimeout < time.Second {
		return fmt.Errorf("client: gate timeout is %v, must be 0 for none, or 1s to 24h", c.GateTimeout)
	}
	for _, f := range []struct {
		name            string
		value, min, max int
	}{
		{"submit tries", c.SubmitTries, 1, 1000},
		{"queue", c.Queue, minQueue, 1 << 16},
		{"windows", c.Windows, 64, 1_000_000},
	} {
		if f.value < f.min || f.value > f.max {
			return fmt.Errorf("client: %s is %d, must be %d to %d", f.name, f.value, f.min, f.max)
		}
	}
	return nil
}
