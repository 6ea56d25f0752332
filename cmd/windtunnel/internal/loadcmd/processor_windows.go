package loadcmd

import (
	"time"
)

// processorTime returns 0: it is not known here how long this process has used processors.
func processorTime() time.Duration { return 0 }
