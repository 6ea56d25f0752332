package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/wire"
)

// MaxKeptListed is how many kept results a gate lists at most.
const MaxKeptListed = 1000

// KeptRequest asks for a list of the newest kept results, which are the results.json files of ended jobs that a gate
// has stored. The list has only jobs that the sender may see.
type KeptRequest struct {
	Name  string // lists only jobs with this name; empty: all
	Limit uint32 // 0 for MaxKeptListed
}

// Fields implements wire.Message.
func (m *KeptRequest) Fields(c *wire.Coder) {
	c.String(1, &m.Name)
	wire.Enum(c, 2, &m.Limit)
}

// KeptList is the response to KeptRequest.
type KeptList struct {
	Results []KeptResult // the newest first
	Omitted uint32       // the number of results that were left out
}

// Fields implements wire.Message.
func (m *KeptList) Fields(c *wire.Coder) {
	wire.List(c, 1, &m.Results)
	wire.Enum(c, 2, &m.Omitted)
}

// KeptResult describes the result of a job.
type KeptResult struct {
	Job, Name string
	Owner     string // the name in the certificate of the client that submitted the job; may be empty
	State     string // such as COMPLETED
	Code      uint32 // the exit code of `windtunnel run` for this result
	Started   int64  // Unix time in nanoseconds
	Elapsed   time.Duration
	Requests  uint64
	Errors    uint64 // includes requests without a response
	P50, P99  time.Duration
	Team      string // the owner's team when the job was submitted, by the gate's policy; may be empty
	// Interrupted is the part of Requests that was in flight when the load was stopped. The error rate leaves it out.
	Interrupted uint64
}

// Fields implements wire.Message.
func (m *KeptResult) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.String(2, &m.Name)
	c.String(3, &m.Owner)
	c.String(4, &m.State)
	wire.Enum(c, 5, &m.Code)
	c.Int64(6, &m.Started)
	c.Duration(7, &m.Elapsed)
	c.Uint64(8, &m.Requests)
	c.Uint64(9, &m.Errors)
	c.Duration(10, &m.P50)
	c.Duration(11, &m.P99)
	c.String(12, &m.Team)
	c.Uint64(13, &m.Interrupted)
}

// KeptFileRequest asks for a part of a kept result, which may be larger than a message.
type KeptFileRequest struct {
	Job  string
	From uint64 // offset in bytes
}

// Fields implements wire.Message.
func (m *KeptFileRequest) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Uint64(2, &m.From)
}

// KeptFile is the response to KeptFileRequest: a part of the file results.json.
type KeptFile struct {
	Part []byte
	Size uint64 // size of the whole file, in bytes
}

// Fields implements wire.Message.
func (m *KeptFile) Fields(c *wire.Coder) {
	c.Bytes(1, &m.Part)
	c.Uint64(2, &m.Size)
}
