package stats

import (
	"cmp"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/internal/bounds"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Config sets the size of a job's windows and when they close. Every field must be set; start from DefaultConfig.
type Config struct {
	// Size of a window: 50 ms to 1 minute.
	Size time.Duration
	// DriftTolerance is how much workers' clocks may differ from the gate's clock before their entries are late: 0 to
	// 10 s. It requires clocks that are synchronised that well; NTP in one datacenter achieves 50 ms.
	DriftTolerance time.Duration
	// ClosingTolerance is how much longer a window stays open for entries in transit: 0 to 1 minute.
	ClosingTolerance time.Duration
	// MaximumAge is how long after its end a window can still get a revision, and how far ahead of the gate's clock it
	// may start: DriftTolerance + ClosingTolerance to 10 minutes. Up to a minute in which a datacenter was silent, was
	// held back by backpressure or had to send lost entries again does not count toward that age.
	MaximumAge time.Duration
	// LiveWithin is how recently a datacenter must have sent a message for windows to wait until it reports them as
	// complete: 1 ms to 1 minute.
	LiveWithin time.Duration
	// Held bounds the windows that a job keeps: FewestHeld (16) to 65,536.
	Held uint32
}

// DefaultConfig returns 250 ms windows, 50 ms drift tolerance, 1 s closing tolerance, 5 s maximum age, a LiveWithin of
// 3 s, and 4,096 held windows.
func DefaultConfig() Config {
	return Config{
		Size:             250 * time.Millisecond,
		DriftTolerance:   50 * time.Millisecond,
		ClosingTolerance: time.Second,
		MaximumAge:       5 * time.Second,
		LiveWithin:       3 * time.Second,
		Held:             4096,
	}
}

// FewestHeld is the minimum of Config.Held.
const FewestHeld = 16

// Validate returns an error that names the first field out of bounds.
func (c Config) Validate() error {
	err := cmp.Or(
		bounds.Check("size", c.Size, 50*time.Millisecond, time.Minute),
		bounds.Check("drift tolerance", c.DriftTolerance, 0, 10*time.Second),
		bounds.Check("closing tolerance", c.ClosingTolerance, 0, time.Minute),
		bounds.Check("maximum age", c.MaximumAge, c.DriftTolerance+c.ClosingTolerance, 10*time.Minute),
		bounds.Check("live within", c.LiveWithin, time.Millisecond, time.Minute),
		bounds.Check("held", c.Held, FewestHeld, 1<<16),
	)
	if err != nil {
		return fmt.Errorf("%w: windows: %w", ErrInvalid, err)
	}
	return nil
}

// Index returns the window that contains t.
func (c Config) Index(t Time) int64 {
	k := int64(t) / int64(c.Size)
	if int64(t)%int64(c.Size) < 0 {
		k--
	}
	return k
}

// Start returns when window k begins.
func (c Config) Start(k int64) Time { return Time(k * int64(c.Size)) }

// End returns when window k ends and the next begins.
func (c Config) End(k int64) Time { return c.Start(k + 1) }

// Closing returns when window k closes, unless datacenters report it as complete earlier.
func (c Config) Closing(k int64) Time { return c.End(k).Add(c.DriftTolerance + c.ClosingTolerance) }

// Fields implements wire.Message.
func (c *Config) Fields(w *wire.Coder) {
	w.Duration(1, &c.Size)
	w.Duration(2, &c.DriftTolerance)
	w.Duration(3, &c.ClosingTolerance)
	w.Duration(4, &c.MaximumAge)
	w.Duration(5, &c.LiveWithin)
	wire.Enum(w, 6, &c.Held)
}
