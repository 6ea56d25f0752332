package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
	"github.com/windtunnel/windtunnel/internal/corelib/measured"
)

// MostEntries is the maximum number of entries in a Report: a manager's buffer must have room for one Report.
const MostEntries = 256

// Report is a batch of at most MostEntries entries of one worker. An entry is a numbered part of a stream, the
// statistics of one attempt.
type Report struct {
	Worker      string
	Incarnation uint64 // identifies the worker's process; random, chosen at its boot
	Entries     []stats.Entry
	Interim     []measured.Interim // running totals, sent in place of entries while those get no acknowledgement
	// For each job in Entries, the current time by the job's clock as its attempts keep it.
	Times []jobclock.JobTime
}

// Fields implements wire.Message.
func (m *Report) Fields(c *wire.Coder) {
	c.String(1, &m.Worker)
	c.Uint64(2, &m.Incarnation)
	wire.List(c, 5, &m.Entries)
	wire.List(c, 6, &m.Interim)
	wire.List(c, 7, &m.Times)
}

// Relay carries reports from a manager to the gate. They are batched but not merged, because merged reports could not
// be separated again when a manager dies.
type Relay struct {
	Datacenter string
	Boot       uint64 // identifies the manager's process; random, chosen at its boot
	Level      backpressure.Level
	Reports    []Report
	Complete   []Complete         // hints that all workers of a job have reported up to some window
	Times      []jobclock.JobTime // clock times of the jobs in Reports when the relay was sent
}

// Fields implements wire.Message.
func (m *Relay) Fields(c *wire.Coder) {
	c.String(1, &m.Datacenter)
	c.Uint64(2, &m.Boot)
	wire.Enum(c, 3, &m.Level)
	wire.List(c, 4, &m.Reports)
	wire.List(c, 5, &m.Complete)
	wire.List(c, 6, &m.Times)
}

// Mark reports to a stream's worker which entries the gate has.
type Mark struct {
	Stream      stats.Stream
	Worker      string // the worker that receives the mark
	Incarnation uint64
	Token       uint64 // the gate's fencing token for the job
	Durable     uint64 // the worker may drop every entry up to and including this one
	Want        uint64 // when above 0: send again from here; only Durable allows entries to be dropped
	Closed      bool   // the gate accepts no entry after Durable: stop, and respond with Refused
	Ended       bool   // final entry applied, or the gate does not know the stream: forget it
}

// Fields implements wire.Message.
func (m *Mark) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.String(2, &m.Worker)
	c.Uint64(3, &m.Incarnation)
	c.Uint64(4, &m.Token)
	c.Uint64(5, &m.Durable)
	c.Uint64(6, &m.Want)
	c.Bool(7, &m.Closed)
	c.Bool(8, &m.Ended)
}

// Marks carries marks from the gate through a manager to its workers. They are never withheld. The manager adds its
// backpressure level; to report only a higher level, it sends the message without marks.
type Marks struct {
	Marks []Mark
	Level backpressure.Level
}

// Fields implements wire.Message.
func (m *Marks) Fields(c *wire.Coder) {
	wire.List(c, 1, &m.Marks)
	wire.Enum(c, 2, &m.Level)
}

// Ended reports that an attempt has produced its last entry. An attempt that stops with part of its plan left is
// reported only once all its entries are durable, or the gate has closed it. So the gate refuses none of its entries,
// and a successor can continue.
type Ended struct {
	Stream      stats.Stream
	Worker      string
	Incarnation uint64
	State       EndState
	Error       string
	Rest        bool         // its last entry is not final: a successor may run what is left of the plan
	Counted     stats.Counts // with Rest: the attempt's total counts, all of which are durable
	Provided    []load.Value // the values that it has extracted from responses, for later workflows
}

// Fields implements wire.Message.
func (m *Ended) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.String(2, &m.Worker)
	c.Uint64(3, &m.Incarnation)
	wire.Enum(c, 4, &m.State)
	c.String(5, &m.Error)
	c.Bool(6, &m.Rest)
	wire.List(c, 7, &m.Provided)
	wire.Nested(c, 8, &m.Counted)
}

// Refused is a worker's response when the gate has closed its stream. It has the stream's cumulative counts. The
// requests that they count beyond the gate's last applied entry were executed, but are in no total.
type Refused struct {
	Stream      stats.Stream
	Worker      string
	Incarnation uint64
	Cumulative  stats.Counts
	Position    uint64 // schedule position reached
}

// Fields implements wire.Message.
func (m *Refused) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.String(2, &m.Worker)
	c.Uint64(3, &m.Incarnation)
	wire.Nested(c, 4, &m.Cumulative)
	c.Uint64(5, &m.Position)
}

// CloseStream asks the gate to close the attempt of a worker that is dead.
type CloseStream struct {
	Stream      stats.Stream
	Token       uint64
	Worker      string
	Incarnation uint64
	Reason      string
	// MayRun is the maximum time for which the worker may still run the load: 0 when it has certainly stopped.
	MayRun time.Duration
	// Stopped means that the worker itself reported that it has stopped. Counted is what it had done.
	Stopped bool
	Counted stats.Counts
	// Term is the term in which the manager leads: see GateHello. A request of an earlier term is refused.
	Term uint64
	// CutOff means that the worker has stopped because it got no responses. It is only for the gate's record of what
	// has happened to the job: see package incident.
	CutOff bool
	// Elapsed is a lower bound for how much of the shard's plan has elapsed, by the manager's monotonic clock. A gate
	// that has restored the job needs it, because the gate can measure its own downtime only by its wall clock.
	Elapsed time.Duration
}

// Fields implements wire.Message.
func (m *CloseStream) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.Uint64(2, &m.Token)
	c.String(3, &m.Worker)
	c.Uint64(4, &m.Incarnation)
	c.String(5, &m.Reason)
	c.Duration(6, &m.MayRun)
	c.Bool(7, &m.Stopped)
	wire.Nested(c, 8, &m.Counted)
	c.Uint64(9, &m.Term)
	c.Bool(10, &m.CutOff)
	c.Duration(11, &m.Elapsed)
}

// StreamClosed is the response to CloseStream: it says at which entry the stream was closed. Closing a stream whose
// final entry was applied changes nothing; Final is then set.
type StreamClosed struct {
	At       uint64 // number of the last applied entry
	Position uint64 // schedule position applied: a successor continues from here
	Final    bool   // applied through its final entry: nothing is missing
	// Next means that a successor may be requested. Left is the time that remains for that, until the plan ends.
	Next bool
	Left time.Duration
}

// Fields implements wire.Message.
func (m *StreamClosed) Fields(c *wire.Coder) {
	c.Uint64(1, &m.At)
	c.Uint64(2, &m.Position)
	c.Bool(3, &m.Final)
	c.Bool(4, &m.Next)
	c.Duration(5, &m.Left)
}

// NextAttempt asks the gate to open the attempt after a closed one, for a worker whose cores are allocated. A
// repeated request for the same worker gets the same attempt.
type NextAttempt struct {
	Stream      stats.Stream // the closed attempt
	Token       uint64
	Worker      string
	Incarnation uint64
	Cores       uint32
	Term        uint64        // as in CloseStream
	Elapsed     time.Duration // as in CloseStream
}

// Fields implements wire.Message.
func (m *NextAttempt) Fields(c *wire.Coder) {
	wire.Nested(c, 1, &m.Stream)
	c.Uint64(2, &m.Token)
	c.String(3, &m.Worker)
	c.Uint64(4, &m.Incarnation)
	wire.Enum(c, 5, &m.Cores)
	c.Uint64(6, &m.Term)
	c.Duration(7, &m.Elapsed)
}

// NextOpened is the response to NextAttempt: the attempt's number, and how much of the shard's plan has elapsed.
type NextOpened struct {
	Attempt uint32
	Elapsed time.Duration // at the response
	// The shard's plan, if it was changed or records how many iterations its users have done; otherwise nil.
	Plan  *load.Plan
	Ahead uint64 // how many arrivals earlier attempts may have sent beyond the plan; see load.Assignment
}

// Fields implements wire.Message.
func (m *NextOpened) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &m.Attempt)
	c.Duration(2, &m.Elapsed)
	wire.Optional(c, 3, &m.Plan)
	c.Uint64(4, &m.Ahead)
}

// Result is a datacenter's statement of how a workflow ended there. It holds no counts. Of several, the one with
// the greatest (token, number, digest) is kept.
type Result struct {
	Job, Workflow string
	Datacenter    string
	Token         uint64
	Incarnation   uint64 // the manager's incarnation; with Count it is the result number
	Count         uint64 // raised when the statement changes
	Send          uint64 // numbers the tries: distinguishes a retry from a network duplicate
	State         EndState
	Error         string
	Attempts      []AttemptEnd
	Provided      []load.Value // values from the first shard that provided any
	// Cancelled means that a gate had the load stopped because the job was cancelled. The receiving gate may not know
	// that, if its predecessor could not store the cancellation.
	Cancelled bool
}

// Fields implements wire.Message.
func (m *Result) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.String(2, &m.Workflow)
	c.String(3, &m.Datacenter)
	c.Uint64(4, &m.Token)
	c.Uint64(5, &m.Incarnation)
	c.Uint64(6, &m.Count)
	c.Uint64(7, &m.Send)
	wire.Enum(c, 8, &m.State)
	c.String(9, &m.Error)
	wire.List(c, 10, &m.Attempts)
	wire.List(c, 11, &m.Provided)
	c.Bool(12, &m.Cancelled)
}

// AttemptEnd is the end of one shard's current attempt within a Result.
type AttemptEnd struct {
	Shard, Attempt uint32
	Worker         string
	State          EndState
	Error          string
}

// Fields implements wire.Message.
func (m *AttemptEnd) Fields(c *wire.Coder) {
	wire.Enum(c, 1, &m.Shard)
	wire.Enum(c, 2, &m.Attempt)
	c.String(3, &m.Worker)
	wire.Enum(c, 4, &m.State)
	c.String(5, &m.Error)
}
