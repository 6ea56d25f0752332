package gate

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
)

// These constants divide Config.Memory among the gate's queues and logs: each may take Memory divided by its constant.
// The rest of a job's memory (its plan, its workers' streams, the windows that may still change) is bounded by the
// limits on a job's specification.
const (
	logShare     = 32 // one job's log of pushes, kept for replay to clients
	logsShare    = 4  // the push logs of all jobs
	specsShare   = 4  // the specifications of all jobs that have not ended
	entriesShare = 16 // entries that wait for the jobs' tasks
	windowsShare = 16 // the windows that one job holds, besides the windows that may still change
	pushingShare = 16 // pushes on their way to all clients
)

// Approximate sizes in memory, in bytes.
const (
	entrySize = 1 << 10
	partSize  = 1 << 10 // what one workflow did in one datacenter in one window
)

// minPushBytes is the minimum that one client is sent at a time, in bytes, however many clients there are.
const minPushBytes = 16 << 10

// budget limits memory that all jobs share, in bytes.
type budget struct {
	used  atomic.Int64
	limit int64
}

// reserve takes n bytes, or returns false when fewer are left.
func (b *budget) reserve(n int) bool {
	if b.used.Add(int64(n)) > b.limit {
		b.used.Add(int64(-n))
		return false
	}
	return true
}

func (b *budget) release(n int) { b.used.Add(int64(-n)) }

// fill returns the part that is used: 0 to 1, or more for a budget that may be exceeded.
func (b *budget) fill() float64 { return float64(b.used.Load()) / float64(b.limit) }

// budgets are the memory budgets of a gate.
type budgets struct {
	logs        budget      // may be exceeded until the logs are trimmed
	trim        core.Signal // wakes the task that trims the logs
	specs       budget
	entries     budget
	active      int   // jobs that have not ended; guarded by the term's lock, like the methods that count them
	pushing     int64 // limit of the pushes on their way to all clients
	subscribers atomic.Int64
}

func (b *budgets) start(memory int64, trim core.Signal) {
	b.logs.limit, b.specs.limit, b.trim = memory/logsShare, memory/specsShare, trim
	b.entries.limit, b.pushing = memory/entriesShare, memory/pushingShare
}

// addLogs counts bytes that a push log has gained, or lost.
func (b *budgets) addLogs(n int64) {
	if b.logs.used.Add(n) > b.logs.limit && n > 0 {
		b.trim.Notify()
	}
}

// pushLimit returns how many bytes one client is sent at a time, at most limit: fewer, the more clients there are.
func (b *budgets) pushLimit(limit int) int {
	return int(min(max(b.pushing/max(b.subscribers.Load(), 1), minPushBytes), int64(limit)))
}

// admitJob reserves room for a job with a specification of size bytes, or returns why there is none.
func (b *budgets) admitJob(size, maxActive int) error {
	if b.active >= maxActive {
		return fmt.Errorf("%d jobs run or wait, the most that this gate takes", b.active)
	}
	if !b.specs.reserve(size) {
		return fmt.Errorf("the job has %d bytes: jobs that run or wait have %d already, and this gate keeps at most %d",
			size, b.specs.used.Load(), b.specs.limit)
	}
	b.active++
	return nil
}

// restoreJob is like admitJob for a job from the ledger, but reserves the room even if that exceeds the budget.
func (b *budgets) restoreJob(size int) {
	b.active++
	b.specs.used.Add(int64(size))
}

// endJob releases what was reserved for a job.
func (b *budgets) endJob(size int) {
	b.active--
	b.specs.release(size)
}

// maxHeld returns how many windows a job may hold: the windows that may still change, and as many more as fit in its
// share of memory. The additional windows are needed only while backpressure withholds pushes.
func maxHeld(config stats.Config, spec *protocol.JobSpec, memory int64) uint32 {
	age := config.MaximumAge + config.DriftTolerance + config.ClosingTolerance
	changing := 2*int64(age/max(config.Size, time.Millisecond)) + stats.FewestHeld
	parts := int64(max(len(spec.Workflows)*len(spec.Datacenters), 1))
	return uint32(min(int64(config.Held), max(changing, memory/windowsShare/partSize/parts)))
}
