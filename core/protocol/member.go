package protocol

import (
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/incident"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// ManagerHello registers a manager at a gate. It is sent again whenever one of them has restarted.
type ManagerHello struct {
	Datacenter string
	Boot       uint64 // random, chosen at boot: distinguishes a restarted manager from a reconnected one
	Cores      uint32
	// Heartbeat is the interval at which the manager sends heartbeats.
	Heartbeat time.Duration
	Edition   uint32 // the version of the job format that the manager understands: see Edition
	// Place names the machine and the address of the manager. While a manager with another Place leads the datacenter,
	// the sender stands by. If the leader has the same Place, the sender is its restarted process and replaces it.
	Place string
	// GateTimeout is how long the manager keeps responding to its workers while no gate responds to the manager.
	GateTimeout time.Duration

	// The number of the manager's workers and its settings serve only the gate's record of what has happened to a job:
	// see package incident. A worker counts as dead after the time Dead without a heartbeat, and its attempts are given
	// up after a further Grace. GateTimeoutSetting is GateTimeout of manager.Config.
	Workers                         uint32
	Dead, Grace, GateTimeoutSetting time.Duration
	// GateSilence is the time since a gate last responded to this manager as the leader; 0: never. Incident records use
	// it to tell when a gate's outage began.
	GateSilence time.Duration
	Stamp       uint64 // as in ManagerHeartbeat
	// WorkersWait means that workers keep calling this manager, because the leading manager does not respond to them.
	WorkersWait bool
}

// Fields implements wire.Message.
func (m *ManagerHello) Fields(c *wire.Coder) {
	c.String(1, &m.Datacenter)
	c.Uint64(3, &m.Boot)
	wire.Enum(c, 4, &m.Cores)
	c.Duration(5, &m.Heartbeat)
	wire.Enum(c, 6, &m.Edition)
	c.String(7, &m.Place)
	c.Duration(8, &m.GateTimeout)
	wire.Enum(c, 9, &m.Workers)
	c.Duration(10, &m.Dead)
	c.Duration(11, &m.Grace)
	c.Duration(12, &m.GateTimeoutSetting)
	c.Duration(13, &m.GateSilence)
	c.Uint64(20, &m.Stamp)
	c.Bool(21, &m.WorkersWait)
}

// GateHello is the gate's response to a registration or heartbeat. Without a ledger a job does not outlive its gate:
// a manager stops and drops the jobs of a gate with another boot id.
type GateHello struct {
	GateBoot    uint64
	Incarnation uint64             // the manager's incarnation, assigned by the gate; part of result numbers
	Level       backpressure.Level // the gate's own backpressure level
	// Adopt names the jobs that an earlier manager of the datacenter may have known, and that the gate still has to
	// hand over with an Adopt message. The manager allocates nothing until it has the jobs that the response to its
	// registration names. If the response to a heartbeat names no job, a manager that still waits registers again.
	Adopt []string
	// Standby, in the response to a registration, means that another manager leads the datacenter. The receiver has no
	// workers and no jobs, and registers again at every heartbeat until it leads.
	Standby bool
	// Term, in the response to a registration, counts how often another process began to lead the datacenter. A manager
	// that led in an earlier term must forget what it knows of jobs.
	Term uint64
	// Earlier is how long, from now on, earlier managers of the datacenter may still respond to workers.
	Earlier time.Duration
	Stops   *stops.List    // cancellations that the gate cannot store at the moment
	Pulse   jobclock.Pulse // the gate's monotonic clock at this response
}

// Fields implements wire.Message.
func (m *GateHello) Fields(c *wire.Coder) {
	c.Uint64(1, &m.GateBoot)
	c.Uint64(2, &m.Incarnation)
	wire.Enum(c, 3, &m.Level)
	c.Strings(4, &m.Adopt)
	c.Bool(5, &m.Standby)
	c.Uint64(6, &m.Term)
	c.Duration(7, &m.Earlier)
	wire.Optional(c, 8, &m.Stops)
	wire.Nested(c, 9, &m.Pulse)
}

// ManagerHeartbeat reports to the gate that a datacenter is alive, every heartbeat interval.
type ManagerHeartbeat struct {
	Datacenter string
	Boot       uint64
	Level      backpressure.Level // the highest level among the manager's buffers and its workers
	Cores      uint32
	Free       uint32 // free cores, on workers that accept new work
	Leaving    bool   // shutdown was requested: it accepts no new work
	Workers    uint32 // as in ManagerHello
	// Absences has, as its Events, the workers that were recently silent, were lost or have left; nil without any.
	// Their times are Unix milliseconds of the manager's wall clock. It is a pointer, not a slice, so that heartbeats
	// stay comparable with ==.
	Absences *incident.Record
	// Stamp identifies this heartbeat, and has a meaning for the manager only. When the gate sends the time of a job's
	// clock, it names by this stamp the heartbeat at whose arrival it has read the clock.
	Stamp uint64
}

// Fields implements wire.Message.
func (m *ManagerHeartbeat) Fields(c *wire.Coder) {
	c.String(1, &m.Datacenter)
	c.Uint64(2, &m.Boot)
	wire.Enum(c, 3, &m.Level)
	wire.Enum(c, 4, &m.Cores)
	wire.Enum(c, 5, &m.Free)
	c.Bool(6, &m.Leaving)
	// 7 is retired.
	wire.Enum(c, 8, &m.Workers)
	wire.Optional(c, 9, &m.Absences)
	c.Uint64(20, &m.Stamp)
}

// Complete is a datacenter's hint that every worker of a job has reported all windows up to and including Through.
// It can only make a window close earlier.
type Complete struct {
	Job     string
	Through int64
}

// Fields implements wire.Message.
func (m *Complete) Fields(c *wire.Coder) {
	c.String(1, &m.Job)
	c.Int64(2, &m.Through)
}

// WorkerHello registers a worker at its manager.
type WorkerHello struct {
	Worker      string // node name
	Incarnation uint64 // random, chosen at boot
	Cores       uint32
	Wall        int64  // as in WorkerHeartbeat
	Leaving     bool   // as in WorkerHeartbeat
	Stamp       uint64 // as in WorkerHeartbeat
	// Streams are the attempts whose load the worker runs. The worker must stop each attempt that its manager does not
	// know, or knows to have ended.
	Streams []stats.Stream
	Edition uint32      // as in ManagerHello
	Several bool        // as in WorkerHeartbeat
	Stops   *stops.List // the cancellations that managers have sent it
}

// Fields implements wire.Message.
func (m *WorkerHello) Fields(c *wire.Coder) {
	c.String(1, &m.Worker)
	c.Uint64(2, &m.Incarnation)
	wire.Enum(c, 3, &m.Cores)
	c.Int64(4, &m.Wall)
	c.Bool(5, &m.Leaving)
	wire.List(c, 6, &m.Streams)
	c.Uint64(7, &m.Stamp)
	wire.Enum(c, 8, &m.Edition)
	c.Bool(9, &m.Several)
	wire.Optional(c, 10, &m.Stops)
}

// WorkerHeartbeat reports to the manager that a worker is alive, and the time of its clock, from which the manager
// measures the clock's offset.
type WorkerHeartbeat struct {
	Worker      string
	Incarnation uint64
	Wall        int64 // the worker's wall clock, Unix nanoseconds
	Leaving     bool  // shutdown was requested: it accepts no new work
	// Stamp has a meaning for the worker only. With each request to run load, the manager returns the newest stamp that
	// it has received, so the worker can distinguish a request that was delayed on its way from a request that is still
	// valid.
	Stamp uint64
	// Several means that the worker knows several managers, and goes to another one when this one does not lead.
	Several bool
}

// Fields implements wire.Message.
func (m *WorkerHeartbeat) Fields(c *wire.Coder) {
	c.String(1, &m.Worker)
	c.Uint64(2, &m.Incarnation)
	c.Int64(3, &m.Wall)
	c.Bool(4, &m.Leaving)
	c.Uint64(5, &m.Stamp)
	c.Bool(6, &m.Several)
}

// ManagerReply is the response to a worker's registration or heartbeat.
type ManagerReply struct {
	Datacenter string
	Level      backpressure.Level
	Unknown    bool // not registered, or with another incarnation: register again
	// Heartbeat is the interval at which the worker is to send heartbeats. Silence is how long the worker may go
	// without an acknowledged heartbeat before its load must have stopped.
	Heartbeat time.Duration
	Silence   time.Duration
	// NoGate means that no gate has responded to the manager for too long: load that started before this heartbeat was
	// sent must stop.
	NoGate bool
	// GateBoot and Term tell which of several managers leads: among managers with the same GateBoot, the leader has the
	// greatest Term.
	GateBoot uint64
	Term     uint64
	// Assigned means that cores of the worker are allocated: it may yet be asked to run load, and must not exit yet.
	Assigned bool
	Stops    *stops.List        // all cancellations that the manager keeps
	Pulse    jobclock.Pulse     // the manager's monotonic clock at this response
	Times    *jobclock.JobTimes // the time on each job's clock, for the worker's jobs that the manager has taken over
}

// Fields implements wire.Message.
func (m *ManagerReply) Fields(c *wire.Coder) {
	c.String(1, &m.Datacenter)
	wire.Enum(c, 3, &m.Level)
	c.Bool(5, &m.Unknown)
	c.Duration(6, &m.Heartbeat)
	c.Duration(7, &m.Silence)
	c.Bool(8, &m.NoGate)
	c.Uint64(9, &m.GateBoot)
	c.Uint64(10, &m.Term)
	c.Bool(11, &m.Assigned)
	wire.Optional(c, 12, &m.Stops)
	wire.Nested(c, 13, &m.Pulse)
	wire.Optional(c, 14, &m.Times)
}
