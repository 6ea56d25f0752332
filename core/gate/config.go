package gate

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/internal/corelib/gateconfig"
)

// Config is a gate's configuration. Start from DefaultConfig; New refuses a value out of its bounds.
type Config gateconfig.Config

// The types of the settings.
type (
	Policy  = gateconfig.Policy  // what clients may do
	Rights  = gateconfig.Rights  // what one client may do
	Sharing = gateconfig.Sharing // what clients may do with the jobs of others
	Results = gateconfig.Results // what jobs have measured
)

// The levels of Sharing.
const (
	ShareNothing = gateconfig.ShareNothing
	ShareLook    = gateconfig.ShareLook
	ShareCancel  = gateconfig.ShareCancel
)

// These are the minimum values of Config.JobQueue and Config.ReplayLog. Rare branches use them, too.
const (
	minQueue  = 16
	minPushes = 16
)

// The bounds of Config.Memory.
const (
	minMemory = 64 << 20
	maxMemory = 1 << 40
)

// DefaultConfig returns the defaults of the control plane.
func DefaultConfig() Config { return Config(gateconfig.Default()) }

// Validate returns an error that names the first setting out of its range, with the range. New calls it.
func (c Config) Validate() error {
	if c.Listen == "" {
		return fmt.Errorf("gate: listen is empty, must be host:port")
	}
	if err := c.Windows.Validate(); err != nil {
		return fmt.Errorf("gate: %w", err)
	}
	for _, f := range []struct {
		name            string
		value, min, max time.Duration
	}{
		{"push interval", c.PushInterval, accounting.MinInterval, time.Minute},
		{"heartbeat", c.Heartbeat, 10 * time.Millisecond, time.Minute},
		{"dispatch timeout", c.DispatchTimeout, 10 * time.Millisecond, time.Minute},
		{"deadline slack", c.DeadlineSlack, time.Second, 24 * time.Hour},
		{"queue wait", c.QueueWait, time.Second, jobspec.MaxDuration},
		{"result wait", c.ResultWait, time.Second, 24 * time.Hour},
		{"stuck", c.Stuck, time.Second, 24 * time.Hour},
		{"cancel wait", c.CancelWait, 0, 10 * time.Minute},
		{"stop within", c.StopWithin, 0, 10 * time.Minute},
		{"push timeout", c.PushTimeout, 10 * time.Millisecond, time.Minute},
		{"retention", c.Retention, 0, 24 * time.Hour},
		{"key memory", c.KeyMemory, 0, 24 * time.Hour},
		{"first retry", c.RetryFirst, time.Millisecond, time.Minute},
		{"longest retry", c.RetryLongest, c.RetryFirst, time.Minute},
		{"lease", c.Lease, time.Second, time.Minute},
	} {
		if f.value < f.min || f.value > f.max {
			return fmt.Errorf("gate: %s is %v, must be %v to %v", f.name, f.value, f.min, f.max)
		}
	}
	for _, f := range []struct {
		name            string
		value, min, max int
	}{
		{"dispatch tries", c.DispatchTries, 1, 100},
		{"jobs", c.Jobs, 1, 100_000},
		{"job queue", c.JobQueue, minQueue, 100_000},
		{"replay log", c.ReplayLog, minPushes, 1 << 16},
		{"push bytes", c.PushBytes, 1 << 10, core.DefaultMessageLimit / 2},
		{"push tries", c.PushTries, 1, 100},
		{"most calls open", c.MostCallsOpen, 16, 100_000},
	} {
		if f.value < f.min || f.value > f.max {
			return fmt.Errorf("gate: %s is %d, must be %d to %d", f.name, f.value, f.min, f.max)
		}
	}
	if c.ActiveJobs < 1 || c.ActiveJobs > 10_000 {
		return fmt.Errorf("gate: active jobs is %d, must be 1 to 10000", c.ActiveJobs)
	}
	if c.Memory < minMemory || c.Memory > maxMemory {
		return fmt.Errorf("gate: memory is %d bytes, must be %d (64 MiB) to %d (1 TiB)", c.Memory, minMemory, maxMemory)
	}
	return nil
}
