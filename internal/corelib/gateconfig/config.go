// Package gateconfig declares the settings of a gate: [Config], and the [Policy] that gives each client its [Rights].
//
// Programs use these types by their names in package gate, which also validates and applies them. The checks of the
// scenarios import only this package, so that they are not compiled again after each edit of the gate. It must import
// nothing of package gate.
package gateconfig

import (
	"time"

	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// Config has the fields of gate.Config.
type Config struct {
	Listen       string        // "host:port" that managers and clients dial
	Address      string        // this gate's address, as other gates tell it to clients; "": the listen address
	Windows      stats.Config  // default window settings of a job
	PushInterval time.Duration // between periodic pushes to a job's clients, without backpressure: 10 ms to 1 min
	// Heartbeat is the interval of a manager's heartbeats: 10 ms to 1 min. After three missed heartbeats, the manager
	// counts as silent.
	Heartbeat time.Duration

	DispatchTimeout time.Duration // for the response to one dispatch: 10 ms to 1 min
	DispatchTries   int           // failed dispatches until a datacenter is given up: 1 to 100
	DeadlineSlack   time.Duration // a job's default deadline is its longest plan plus this: 1 s to 24 h
	QueueWait       time.Duration // default of a job's maximum wait in the queue: 1 s to 31 days; 0: 24 h
	ResultWait      time.Duration // default wait for other datacenters after the first result: 1 s to 24 h
	Stuck           time.Duration // default time for which load that is due may make no progress: 1 s to 24 h
	CancelWait      time.Duration // wait for the measurements of a cancelled job: 0 to 10 min
	StopWithin      time.Duration // time limit of the gate's own shutdown: 0 to 10 min

	Jobs        int           // jobs kept at once, finished ones included: 1 to 100,000
	JobQueue    int           // commands and reports waiting for one job's task: 16 to 100,000
	ReplayLog   int           // pushes kept for each job: 16 to 65,536
	PushBytes   int           // maximum size of an encoded push: 1 KiB to half the message limit
	PushTimeout time.Duration // for a client's response to a push: 10 ms to 1 min
	PushTries   int           // failed pushes until a subscription is given up: 1 to 100
	Retention   time.Duration // how long a finished job is kept: 0 to 24 h
	KeyMemory   time.Duration // minimum time that an idempotency key is kept: 0 to 24 h
	// RetryFirst is the wait before the first retry of a call: at least 1 ms. Later waits double, with full jitter.
	RetryFirst    time.Duration
	RetryLongest  time.Duration // maximum of that wait: RetryFirst to 1 min
	MostCallsOpen int           // calls in flight, in each direction: 16 to 100,000
	// Memory is about how many bytes the gate's logs and queues may take: 64 MiB to 1 TiB; 0: 1 GiB. The replay log
	// of one job may take 1/32 of it, all replay logs 1/4, and the specifications of jobs that have not ended
	// another 1/4.
	Memory int64
	// ActiveJobs is the maximum number of jobs that have not ended, running or waiting: 1 to 10,000; 0: 1,000. Each
	// change of the queue examines all waiting jobs.
	ActiveJobs int
	// SharedJobs says what a client may do with the jobs of other clients, in a cluster with certificates.
	SharedJobs Sharing
	// ClientJobs and ClientRate are the budget of each client, in a cluster with certificates: the number of its jobs
	// that have not ended, and the requests or iterations a second that these jobs plan. 0: no bound.
	ClientJobs, ClientRate uint32
	// Policy says what clients may do, in a cluster with certificates; nil: as SharedJobs, ClientJobs and ClientRate
	// say.
	Policy Policy
	// Results has what jobs have measured, for clients that ask for it later; nil: nothing outlives Retention. If it is
	// an Archive, the gate stores each result in it.
	Results Results
	// Ledger stores the jobs, so that a restarted gate continues them. The gate owns it alone, unless it is a
	// ledger.Shared: then the gates that share it elect a leader, and the other gates stand by. nil: a job ends with
	// its gate.
	Ledger ledger.Ledger
	// Lease is how long the leader may be silent before a failover: 1 s to 1 min; 0: 10 s. It applies only to a
	// ledger.Shared.
	Lease time.Duration
}

// Results keeps what jobs have measured for longer than the gate keeps the jobs. Any goroutine may call it, and it may
// read files.
type Results interface {
	// List returns what is kept, the newest first.
	List() ([]protocol.KeptResult, error)
	// Read returns the file results.json of a job, and its row in the list. ok is false if there is none.
	Read(job string) (file []byte, kept protocol.KeptResult, ok bool)
}

// The defaults of settings that may be 0.
const (
	DefaultActive = 1000
	DefaultMemory = 1 << 30
	DefaultLease  = 10 * time.Second
	DefaultWait   = 24 * time.Hour
)

// Default returns the defaults of the control plane.
func Default() Config {
	return Config{
		Listen:          "127.0.0.1:7400",
		Windows:         stats.DefaultConfig(),
		PushInterval:    250 * time.Millisecond,
		Heartbeat:       time.Second,
		DispatchTimeout: 5 * time.Second,
		DispatchTries:   3,
		DeadlineSlack:   time.Minute,
		QueueWait:       DefaultWait,
		ResultWait:      30 * time.Second,
		Stuck:           3 * time.Minute,
		CancelWait:      10 * time.Second,
		StopWithin:      30 * time.Second,
		Jobs:            10_000,
		JobQueue:        4096,
		ReplayLog:       4096,
		PushBytes:       1 << 20,
		PushTimeout:     5 * time.Second,
		PushTries:       3,
		Retention:       10 * time.Minute,
		KeyMemory:       5 * time.Minute,
		RetryFirst:      500 * time.Millisecond,
		RetryLongest:    2 * time.Second,
		MostCallsOpen:   4096,
		Memory:          DefaultMemory,
		ActiveJobs:      DefaultActive,
		Lease:           DefaultLease,
	}
}
