package job

import (
	"fmt"

	"github.com/windtunnel/windtunnel/core/jobspec"
)

// Bounds of texts, in bytes. A status holds all of a job's texts and must fit in one message with the windows of a
// push.
const (
	maxReported = 1 << 10 // an error or a reason from a manager
	maxMessage  = 4 << 10 // the reason for a state, which may combine several reasons
)

// CheckName returns an error for a name, given by a peer, that is empty or too long.
func CheckName(field, name string) error {
	if name == "" || len(name) > jobspec.MaxName {
		return fmt.Errorf("%s: %d bytes, must be 1 to %d", field, len(name), jobspec.MaxName)
	}
	return nil
}
