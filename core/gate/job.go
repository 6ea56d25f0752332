package gate

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
)

// job is one accepted job. Its task owns it: only that task uses a field, unless the field's comment says
// otherwise. Other tasks use its mailboxes, its accounting, and four values that are read whole.
type job struct {
	gate     *term
	id, key  string
	owner    string           // the client by its certificate; empty without one
	group    string           // with which its owner shares a budget and its turns; see Rights
	spec     protocol.JobSpec // with every default filled in
	outline  []protocol.WorkflowSpec
	token    uint64
	order    uint64   // of acceptance
	targets  []string // of all its workflows
	accepted core.Instant
	clock    stats.Clock // wall time at acceptance, advanced by the steady clock

	ctx    context.Context // ends when the job is forgotten, and with it all the job's tasks
	cancel context.CancelFunc

	signal     core.Signal
	commands   *core.Mailbox[func()]    // run by the task, in order
	relayParts *core.Mailbox[relayPart] // reports of its streams

	accounting *accounting                        // shared; guarded by its own lock
	level      atomic.Uint32                      // backpressure.Level in force; set under the gate's lock
	lastReject atomic.Int64                       // core.Instant at which level last was REJECT; set like level
	totals     stats.Shared                       // what was applied; safe for concurrent use
	status     atomic.Pointer[protocol.JobStatus] // the rest of the job's status; an immutable snapshot
	awaited    atomic.Pointer[[]string]           // datacenters whose results a terminal job lacks; set like status
	// stopping means that nothing new may be started for the job: it is terminal, or about to be.
	stopping     atomic.Bool
	resultLogged atomic.Bool // its result is in the push log: the gate's shutdown need not wait for the job any more
	forgotten    atomic.Bool // its task has ended: whoever queues a command runs it, to answer that there is no job
	adoptions    adoptions   // under the gate's lock

	attendance    attendance
	specSize      int // bytes of its specification, as reserved; 0 once it has ended; under the gate's lock
	saving        saving
	plan          []byte        // a savedPlan that is not in the ledger yet
	restored      core.Instant  // when the gate restored it from the ledger; 0: it has accepted it itself
	outagesBefore time.Duration // of the ledger, when the job was accepted
	merged        uint64        // merges of totals before that

	state     protocol.JobState
	message   string
	degraded  []string
	unlisted  int // lines that did not fit in degraded
	workflows []*workflowState
	values    values     // what its workflows have provided
	extended  extensions // of the deadline
	countdown countdown  // of the deadline
	// missingSince is since when it waits for what its datacenters do not have; 0: it does not.
	missingSince     core.Instant
	managersNotified core.Instant // when managers that wait with it were last sent its deadline
	ending           *ending      // how the job is being ended; nil while that is open
	losses           map[stats.Stream]*loss
	ended            core.Instant
	endStored        core.Instant // when the ledger had everything of the ended job for the first time; 0 before that
	allStored        core.Instant // since when the ledger has everything of the ended job; 0 while it lacks something
	revision         uint64       // of the result
	answered         bool         // a closed stream's worker has answered since the last revision
	counts           resultCounts
}

// firstToken is the token of every job so far.
const firstToken = 1

// resultCounts are the job's named counters of results.
type resultCounts struct{ duplicates, conflicts uint64 }

// newJob creates a job that is accepted now. Called under the gate's lock.
func (g *term) newJob(key, id string, spec protocol.JobSpec, now core.Instant) (*job, error) {
	signal, queue := g.env.NewSignal(), g.config.JobQueue
	if g.env.Rare("gate/short-job-queue") {
		queue = minQueue
	}
	j := &job{
		gate: g, id: id, key: key, spec: spec, token: firstToken, accepted: now, state: protocol.JobSubmitted,
		order: g.accepted, targets: targetsOf(spec), losses: map[stats.Stream]*loss{},
		clock:      stats.NewClock(stats.At(g.env.Wall()), time.Duration(now)),
		signal:     signal,
		outline:    outlineOf(spec.Workflows),
		commands:   core.NewMailbox[func()](signal, queue),
		relayParts: core.NewMailbox[relayPart](signal, queue),
		specSize:   encodedSize(&spec),
	}
	collector, err := stats.NewCollector(id, g.windows(&spec), j.now())
	if err != nil {
		return nil, rpc.Errorf(rpc.Invalid, "job: %v", err)
	}
	j.accounting = newAccounting(j, collector)
	for i, w := range spec.Workflows {
		shares, err := sharesOf(w, spec.Datacenters)
		if err != nil {
			return nil, rpc.Errorf(rpc.Invalid, "job: %v", err)
		}
		j.workflows = append(j.workflows, &workflowState{
			spec: w, nth: i, state: protocol.WorkflowPending, shares: shares,
		})
	}
	if g.keeper != nil {
		j.outagesBefore = g.keeper.unwritable(now)
	}
	j.ctx, j.cancel = g.env.WithCancel(g.ctx)
	j.publish()
	return j, nil
}

// windows returns how the gate closes a job's windows. Workers cut theirs as the job specifies.
func (g *term) windows(spec *protocol.JobSpec) stats.Config {
	config := spec.Windows
	config.Held = maxHeld(config, spec, g.config.Memory)
	if g.env.Rare("gate/early-windows") {
		config.ClosingTolerance = 0
	}
	if g.env.Rare("gate/few-windows") {
		config.Held = stats.FewestHeld
	}
	return config
}

// run is the job's task, from acceptance until the job is forgotten.
func (j *job) run() {
	for {
		worked := j.step()
		j.save()
		if worked {
			continue
		}
		if j.forgettable() {
			if j.removeRecords() {
				j.gate.forget(j)
			}
			return
		}
		wait := min(j.untilWork(), j.untilSave(j.gate.env.Now()))
		if err := j.signal.Wait(j.gate.ctx, wait); err != nil && j.gate.ctx.Err() != nil {
			return
		}
	}
}

// step does the next piece of work, if any, in a fixed order: commands, reports, then what is due by time.
func (j *job) step() bool {
	if command, ok := j.commands.TryTake(); ok {
		command()
		return true
	}
	if part, ok := j.nextRelayPart(); ok {
		j.apply(part)
		return true
	}
	if j.stopping.Load() && j.gate.keeper != nil && j.gate.keeper.failure() != nil && j.endStored == 0 {
		j.stopLoad()
	}
	if j.state.Terminal() {
		return j.reconcile() || j.sendAdoptions()
	}
	if j.sendAdoptions() || j.cancelUnattended() || j.decide() || j.ending == nil && (j.advance() || j.extend()) {
		return true
	}
	j.offerWindows()
	return false
}

// enqueue queues f for the job's task. It returns false when the job's queue is full.
func (j *job) enqueue(f func()) bool {
	queued := j.commands.Put(f)
	if j.forgotten.Load() {
		j.runRemaining()
	}
	return queued
}

// runRemaining runs the commands that are queued for a job that is forgotten. They change nothing of it, and answer
// whoever waits.
func (j *job) runRemaining() {
	for command, ok := j.commands.TryTake(); ok; command, ok = j.commands.TryTake() {
		command()
	}
}

// untilWork returns how long the task has nothing to do unless it is notified.
func (j *job) untilWork() time.Duration {
	now := j.gate.env.Now()
	if j.state.Terminal() {
		if !j.endIsStored() {
			return core.Forever // the end of the write notifies the task
		}
		kept, latest := j.keptUntil()
		if now >= kept {
			return max(latest.Sub(now), time.Microsecond) // a subscriber that catches up notifies it
		}
		return kept.Sub(now)
	}
	wake := j.resultsUntil()
	if j.ending != nil {
		wake = j.ending.until
	}
	if at, may := j.extendAt(); may && at > now {
		wake = min(wake, at)
	}
	for _, w := range j.workflows {
		switch {
		case w.phase == phaseDecided:
		case w.running():
			wake = min(wake, w.giveUpAt(j), w.stuckAt(j))
		default:
			wake = min(wake, w.giveUpAt(j))
		}
	}
	until := wake.Sub(now)
	if j.attendance.limit > 0 && j.ending == nil {
		until = min(until, attendanceInterval)
	}
	if closing, ok := j.accounting.nextClosing(); ok {
		until = min(until, closing.Sub(j.now()))
	}
	return max(until, time.Microsecond)
}

// now returns the time by the job's clock.
func (j *job) now() stats.Time { return j.clock.At(time.Duration(j.gate.env.Now())) }

// offerWindows puts the job on the pending list when a window has closed.
func (j *job) offerWindows() {
	if j.accounting.hasClosed(j.now()) {
		j.gate.offer(j.id)
	}
}

// moveTo changes the state, or notes that the change is not allowed. Nothing else changes the state.
func (j *job) moveTo(to protocol.JobState, message string) bool {
	if j.state == to {
		return true
	}
	if !allowed(j.state, to) {
		j.gate.env.Note(fact.StateRefused{Job: j.id, From: j.state, To: to})
		j.gate.env.Log().Warn("transition refused", "job", j.id, "from", j.state.String(), "to", to.String())
		j.gate.counters.transitionsRefused.Add(1)
		return false
	}
	j.gate.env.Note(fact.State{Job: j.id, From: j.state, To: to})
	j.state, j.message = to, shortened(message, maxMessage)
	j.publish()
	j.logStatus()
	return true
}

// logStatus pushes the current status. No backpressure level withholds it.
func (j *job) logStatus() {
	status := j.statusNow()
	j.accounting.lock.Lock()
	defer j.accounting.lock.Unlock()
	j.accounting.append(protocol.Push{Job: j.id, Status: &status})
}

// endIsStored reports whether clients can have learned how the job has ended, with all revisions of its result: they do
// only once the ledger has that.
func (j *job) endIsStored() bool {
	switch {
	case j.gate.keeper == nil:
		return true
	case !j.accounting.isSaved():
		j.allStored = 0
	case j.allStored == 0:
		j.allStored = max(j.gate.env.Now(), 1)
		j.endStored = cmp.Or(j.endStored, j.allStored)
	}
	return j.allStored != 0
}

// keptUntil returns when a terminal job may be forgotten if every client has all its pushes, and when it is
// forgotten in any case: a client that answers at all catches up within half of PushTimeout.
func (j *job) keptUntil() (kept, latest core.Instant) {
	kept = max(j.ended, j.restored, j.endStored).Add(j.gate.config.Retention)
	return kept, max(kept, j.allStored).Add(j.gate.config.PushTimeout / 2)
}

// forgettable reports whether the job can be forgotten now.
func (j *job) forgettable() bool {
	if !j.state.Terminal() || !j.endIsStored() {
		return false
	}
	now := j.gate.env.Now()
	kept, latest := j.keptUntil()
	return now >= latest || now >= kept && j.accounting.awaitDelivery(j.signal)
}
