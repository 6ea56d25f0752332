package control

import (
	"os"
	"strconv"
	"time"
)

// ShiftVariable is the environment variable that has the nanoseconds by which wall clocks are ahead of virtual time.
const ShiftVariable = "WINDTUNNEL_CLOCK_SHIFT"

// Began returns the time at which the run began, by the wall clock of the test.
func Began() time.Time {
	shift, _ := strconv.ParseInt(os.Getenv(ShiftVariable), 10, 64) // Without the variable, it is 0.
	return time.Unix(0, Epoch+shift)
}
