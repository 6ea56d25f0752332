package stats

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/core/wire"
)

// ErrInvalid matches every error about a value that violates this package's rules.
var ErrInvalid = errors.New("invalid")

// MaxName is the maximum length, in bytes, of the name of a job, datacenter or workflow.
const MaxName = 256

// Stream is one attempt of one shard of a workflow in a datacenter, run by one worker. Attempts count from 1.
type Stream struct {
	Job        string
	Datacenter string
	Workflow   string
	Shard      uint32
	Attempt    uint32
}

// Compare orders streams by job, datacenter, workflow, shard and attempt.
func (s Stream) Compare(t Stream) int {
	switch {
	case s.Job != t.Job:
		return strings.Compare(s.Job, t.Job)
	case s.Datacenter != t.Datacenter:
		return strings.Compare(s.Datacenter, t.Datacenter)
	case s.Workflow != t.Workflow:
		return strings.Compare(s.Workflow, t.Workflow)
	}
	return cmp.Or(cmp.Compare(s.Shard, t.Shard), cmp.Compare(s.Attempt, t.Attempt))
}

// String returns job/datacenter/workflow/shard#attempt, for messages.
func (s Stream) String() string {
	return s.Job + "/" + s.Datacenter + "/" + s.Workflow + "/" + strconv.FormatUint(uint64(s.Shard), 10) + "#" +
		strconv.FormatUint(uint64(s.Attempt), 10)
}

// Validate refuses a stream with empty or too long names, or with attempt 0.
func (s Stream) Validate() error {
	for _, name := range [...]struct{ field, value string }{
		{"job", s.Job}, {"datacenter", s.Datacenter}, {"workflow", s.Workflow},
	} {
		if name.value == "" || len(name.value) > MaxName {
			return fmt.Errorf("%w: stream: %s has %d bytes, must have 1 to %d",
				ErrInvalid, name.field, len(name.value), MaxName)
		}
	}
	if s.Attempt == 0 {
		return fmt.Errorf("%w: stream: attempt is 0, must be 1 or more", ErrInvalid)
	}
	return nil
}

// Fields implements wire.Message.
func (s *Stream) Fields(c *wire.Coder) {
	c.String(1, &s.Job)
	c.String(2, &s.Datacenter)
	c.String(3, &s.Workflow)
	wire.Enum(c, 4, &s.Shard)
	wire.Enum(c, 5, &s.Attempt)
}
