package loadcmd

import (
	"time"
)

// processorTime returns 0, because the CPU time of the process is not measured on Windows.
func processorTime() time.Duration { return 0 }
