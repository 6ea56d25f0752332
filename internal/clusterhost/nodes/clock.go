package nodes

import (
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// shiftClocks decides the time of day at which the wall clocks of the nodes begin, and tells the test. It is never
// earlier than the epoch, from which the folders of a new disk date.
func (c *cluster) shiftClocks() {
	c.Test.ClockShift = max(c.Test.ClockShift, 0)
	if c.Test.ClockShift != 0 {
		c.Test.Env = append(slices.Clone(c.Test.Env), fmt.Sprintf("%s=%d", control.ShiftVariable, c.Test.ClockShift))
	}
}

// wallTime returns the time by a wall clock that is not wrong.
func (c *cluster) wallTime() time.Time { return time.Unix(0, c.now).Add(c.Test.ClockShift) }
