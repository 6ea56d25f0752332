package fact

import (
	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Assigned: a manager chose the worker of a new attempt. An attempt is one execution of a shard, which is one worker's
// part of a workflow. The attempt gets its own cores on that worker, or shares the cores that its job has there.
type Assigned struct {
	Stream stats.Stream
	Worker string
}

// AppendText implements core.Event.
func (f Assigned) AppendText(b []byte) []byte {
	// The type line builds a fact's text without allocating. Its method s appends strings.
	return line(b).s("assigned ").stream(f.Stream).s(" to ", f.Worker)
}

// Allocated: a manager gave cores of a worker to a shard. Until now the shard may have shared its job's other cores on
// that worker.
type Allocated struct {
	Worker      string
	Incarnation uint64 // tells the processes of one worker apart
	Job         string
	Workflow    string
	Shard       uint32
	Cores       uint32
	Of          uint32 // the worker's total number of cores
	Adopted     bool   // allocated by an earlier manager, which may have freed them since
}

// AppendText implements core.Event.
func (f Allocated) AppendText(b []byte) []byte {
	b = line(b).s("allocated ").u(uint64(f.Cores)).s(" of ").u(uint64(f.Of)).s(" cores of ", f.Worker)
	return line(b).s(" to ", f.Job, "/").u(uint64(f.Shard))
}

// Freed: a shard's cores were freed.
type Freed struct {
	Worker      string
	Incarnation uint64
	Job         string
	Workflow    string
	Shard       uint32
	Cores       uint32
}

// AppendText implements core.Event.
func (f Freed) AppendText(b []byte) []byte {
	return line(b).s("freed ").u(uint64(f.Cores)).s(" cores of ", f.Worker, " from ", f.Job)
}

// WorkerHealth: a manager's assessment of a worker changed.
type WorkerHealth struct {
	Worker      string
	Incarnation uint64
	Health      string // "live", "suspected", "dead"
}

// AppendText implements core.Event.
func (f WorkerHealth) AppendText(b []byte) []byte {
	return line(b).s("worker ", f.Worker, " is ", f.Health)
}

// Pressure: a manager's own backpressure level, from one of its gauges, changed.
type Pressure struct {
	Gauge    string // "relay", or "outside" for the manager's Config.ExtraFill
	Fill     float64
	From, To backpressure.Level
}

// AppendText implements core.Event.
func (f Pressure) AppendText(b []byte) []byte {
	b = line(b).s("gauge ", f.Gauge, " at ").u(uint64(f.Fill*100)).s(" % ", f.From.String(), " -> ",
		f.To.String())
	return b
}

// LoadAccepted: a worker accepted an attempt.
type LoadAccepted struct {
	Stream  stats.Stream
	Worker  string
	Planned uint64 // arrivals of its part of the plan
	Cores   uint32 // cores that the attempt uses
	Of      uint32 // the worker's total number of cores
}

// AppendText implements core.Event.
func (f LoadAccepted) AppendText(b []byte) []byte {
	return line(b).s("accepted ").stream(f.Stream)
}

// StopReached: a worker learned that an attempt's load must stop. A stream with only a job stands for all attempts
// of the job, including those that have not arrived yet.
type StopReached struct {
	Stream stats.Stream
	Why    string
}

// AppendText implements core.Event.
func (f StopReached) AppendText(b []byte) []byte {
	return line(b).s("stop of ").stream(f.Stream).s(" reached the worker: ", f.Why)
}

// LoadEnded: an attempt produced its last entry of measurements.
type LoadEnded struct {
	Stream     stats.Stream
	State      protocol.EndState
	Cumulative stats.Counts
	Rest       bool // the attempt has ended early, and a successor may run the rest of its plan
}

// AppendText implements core.Event.
func (f LoadEnded) AppendText(b []byte) []byte {
	return line(b).s("ended ").stream(f.Stream).s(": ", f.State.String())
}

// EntriesDropped: a worker dropped entries that were never durable.
type EntriesDropped struct {
	Stream stats.Stream
	Count  uint64
	Why    string
	// Expired is true if the entries were kept for the maximum time. If it is false, the gate does not know their job.
	Expired bool
}

// AppendText implements core.Event.
func (f EntriesDropped) AppendText(b []byte) []byte {
	return line(b).s("dropped ").u(f.Count).s(" entries of ").stream(f.Stream).s(": ", f.Why)
}

// Heartbeat: a worker's registration or heartbeat was sent, or was acknowledged. At is when it was sent, by
// the worker's monotonic clock.
type Heartbeat struct {
	Answered bool
	At       core.Instant
}

// AppendText implements core.Event.
func (f Heartbeat) AppendText(b []byte) []byte {
	return line(b).s("heartbeat").textIf(f.Answered, " answered")
}

// PushIn: a push reached a client's session. The push is new, is a duplicate, or follows missing pushes that no gap
// announces. A gap is a push that stands in for a range of dropped pushes.
type PushIn struct {
	Job     string
	Number  uint64
	From    uint64 // the first push number that it covers; its own number, unless it announces a gap
	Gap     bool   // the push announces a gap
	Digest  uint64 // a hash of its content
	Known   bool   // it is a duplicate
	Skipped bool   // pushes before it are missing: the gate has to send it again
}

// AppendText implements core.Event.
func (f PushIn) AppendText(b []byte) []byte {
	return line(b).s("push ").u(f.Number).s(" of ", f.Job, " arrived").textIf(f.Known, ", known")
}

// HandedOver: a subscription's task is about to call its callback.
type HandedOver struct {
	Job          string
	Subscription string
	From, Number uint64 // the range of push numbers; a single number, unless the push announces a gap
}

// AppendText implements core.Event.
func (f HandedOver) AppendText(b []byte) []byte {
	return line(b).s("handed push ").u(f.Number).s(" of ", f.Job, " to ", f.Subscription)
}

// CallbackEnded: a callback returned or panicked.
type CallbackEnded struct {
	Job          string
	Subscription string
	Number       uint64
	Panicked     bool
}

// AppendText implements core.Event.
func (f CallbackEnded) AppendText(b []byte) []byte {
	return line(b).s("callback of ", f.Subscription, " returned").textIf(f.Panicked, " by panic")
}

// PushesDropped: a subscription's queue overflowed, so its oldest push that carries windows was replaced by a gap.
type PushesDropped struct {
	Job          string
	Subscription string
	From, To     uint64
}

// AppendText implements core.Event.
func (f PushesDropped) AppendText(b []byte) []byte {
	return line(b).s("dropped pushes ").u(f.From).s("-").u(f.To).s(" of ", f.Job, " for ", f.Subscription)
}
