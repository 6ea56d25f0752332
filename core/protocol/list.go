package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// MaxListed is how many jobs a gate lists at most.
const MaxListed = 1000

// ListRequest asks for the newest jobs that the sender may see.
type ListRequest struct {
	Limit uint32 // 0 for MaxListed
}

// Fields implements wire.Message.
func (m *ListRequest) Fields(c *wire.Coder) { wire.Enum(c, 1, &m.Limit) }

// JobList is the response to ListRequest.
type JobList struct {
	Jobs    []ListedJob // the newest first
	Omitted uint32      // the number of jobs that were left out
}

// Fields implements wire.Message.
func (m *JobList) Fields(c *wire.Coder) {
	wire.List(c, 1, &m.Jobs)
	wire.Enum(c, 2, &m.Omitted)
}

// ListedJob describes a job in a list.
type ListedJob struct {
	Job, Name string
	Owner     string // the submitter's name, as in its certificate; may be empty
	State     JobState
	Place     uint32        // position in the queue, 1 is next; 0: it does not wait
	Age       time.Duration // since its acceptance
	Planned   uint64        // planned requests; 0: not known, as in a closed model
	Sent      uint64
	Failed    uint64 // includes requests without a response
	Message   string // the reason for the state; may be empty
	// StartsIn estimates the time until a waiting job starts, if all jobs take as long as their plans; 0: not known.
	StartsIn time.Duration
}

// Fields implements wire.Message.
func (m *ListedJob) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.String(2, &m.Name)
	c.String(3, &m.Owner)
	wire.Enum(c, 4, &m.State)
	wire.Enum(c, 5, &m.Place)
	c.Duration(6, &m.Age)
	c.Uint64(7, &m.Planned)
	c.Uint64(8, &m.Sent)
	c.Uint64(9, &m.Failed)
	c.String(10, &m.Message)
	c.Duration(11, &m.StartsIn)
}
