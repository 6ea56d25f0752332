package gate

import (
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/store"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// checkpointInterval is how often a job's state is written when only acknowledgements of entries (marks) wait for it.
const checkpointInterval = 250 * time.Millisecond

// maxHeldBack is how many promises may wait for the ledger before a driver drops marks, the acknowledgements of
// entries. Only a full or very slow disk causes such a backlog.
const maxHeldBack = 1024

// driver is the task of one job. It passes events to the job and stores the job's state. Only then does it fulfill the
// job's promises: the responses and calls that depend on that state.
type driver struct {
	*handle                     // the part of the job's state that other tasks share
	records       *store.Job    // tracks the job's records in the ledger; nil without a ledger
	outagesBefore time.Duration // how long the ledger had failed when the driver began
	restoredAt    core.Instant  // when this gate restored the job; 0 if the job was submitted here

	held       []promise // promises that wait for the next checkpoint
	urgent     bool      // the next checkpoint must not wait for checkpointInterval
	savedAt    core.Instant
	writing    *checkpoint // nil unless a checkpoint is being written
	lastPush   uint64      // the number of the job's newest push
	savedPush  uint64      // lastPush at the last checkpoint
	stopped    atomic.Bool // the job has left the stage Active, and managers may know that
	stopStored atomic.Bool // the job has ended or is being stopped, and no restart can undo that
}

// promise has the effects of a step that must wait for the ledger, and the receiver of the response.
type promise struct {
	job.Promise
	to asker // the peer or task that waits for the response
}

// checkpoint is a write to the ledger, and the promises that depend on it.
type checkpoint struct {
	promises []promise
	removal  bool // the write deletes the expired job from the ledger
	stopped  bool // the job has left the stage Active in this checkpoint
	stopping bool // the job has ended or is being stopped in this checkpoint
	written  atomic.Bool
}

// run drives the job until the gate's term as leader ends, or returns true when the job has expired. Events come in a
// fixed order: requests, entries, new managers, and a tick when nothing else waits.
func (d *driver) run() (expired bool) {
	for d.ctx.Err() == nil {
		if c := d.writing; c != nil && c.written.Load() {
			d.finishCheckpoint(c)
			if c.removal {
				return true
			}
			continue
		}
		next, waits := d.nextEvent()
		wake := d.step(next).Wake
		d.checkpoint()
		if waits || d.writing != nil && d.writing.written.Load() {
			continue
		}
		wait := d.untilCheckpoint()
		if d.view.Load().Stage != job.Expired && wake != accounting.Never {
			wait = min(wait, max(wake.Sub(d.now()), time.Microsecond))
		}
		d.sleep(d.ctx, d.signal, wait)
	}
	return false
}

// nextEvent returns the next queued event and true, or a tick and false if nothing is queued.
func (d *driver) nextEvent() (queuedEvent, bool) {
	if l, ok := d.events.TryTake(); ok {
		return l, true
	}
	if l, ok := d.takeEntries(); ok {
		return l, true
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.replaced) == 0 { // the datacenters with a new manager that the job does not know of yet
		return queuedEvent{event: job.Tick{}}, false
	}
	datacenter := d.replaced[0]
	d.replaced = d.replaced[1:]
	return queuedEvent{event: job.ManagerReplaced{Datacenter: datacenter}}, true
}

// step passes an event to the job, and performs the effects that need not wait. The other effects are held back until
// the job is stored.
func (d *driver) step(l queuedEvent) (effects job.Effects) {
	d.changeLog(func() {
		effects = d.job.Step(d.moment(), l.event)
		d.view.Store(core.Publish(d.env, d.job.View()))
		d.lastPush = d.job.Accounting().Pushes.Last()
		d.requestArchiving()
		if d.writer == nil {
			d.feed.allow(d.lastPush) // these pushes may now be sent to clients
			d.stopStored.Store(d.view.Load().Stage >= job.Stopping)
		}
		if request, is := l.event.(job.Request); is && effects.Refusal == nil {
			if in, is := request.Message.(*protocol.Subscribe); is {
				effects.Err = subscribe(d.handle, l.from.(rpc.Responder).Caller(), in.After)
			}
		}
	})
	d.rules.stepped(l, &effects)
	for _, s := range effects.Starts { // groups of workflows to add to the gate's queue
		beginStart(d.handle, s, d.restoredAt)
	}
	if effects.DropStarts {
		d.locked(func() { d.queue.Drop(&d.Job) })
	}
	if len(effects.Stops) > 0 || d.writer == nil && d.view.Load().Stage != job.Active {
		d.stopped.Store(true)
	}
	for _, c := range effects.Stops {
		d.call(c)
	}
	if effects.Refusal != nil {
		l.from.Fail(effects.Refusal)
	}
	d.urgent = d.urgent || effects.Urgent
	d.hold(promise{effects.Promise, l.from})
	if d.writer.IsOverdue() {
		d.refuseUnstored(d.held)
		if d.writing != nil {
			d.refuseUnstored(d.writing.promises)
		}
	}
	return effects
}

// refuseUnstored fails the requests that must not wait for a failing ledger. The other parts of their promises, such as
// calls to managers, stay held back.
func (d *driver) refuseUnstored(promises []promise) {
	for i := range promises {
		if p := &promises[i]; p.Unstored != nil {
			d.rules.fulfilled(*p)
			p.to.Fail(p.Unstored)
			p.to, p.Unstored, p.Answer = nil, nil, job.Message{}
		}
	}
}

// moment returns the time and the conditions for a step of the job. It is called under the job's lock, so that the step
// follows without a wait: with a stale backpressure level, a push could start under REJECT.
func (d *driver) moment() job.Now {
	now := job.Now{
		Time: d.now(), Clock: jobclock.Exactly(d.clock), Level: d.levelNow(), Contact: d.lastContact(),
		Stored: d.feed.sendLimit, Delivered: d.feed.delivered(), Wall: stats.At(d.env.Wall()),
		Archived: d.archiving.stored.Load(),
	}
	if d.writer == nil {
		now.Stored = math.MaxUint64
	}
	now.Outage, now.Failure = d.writer.Failure()
	now.Outage -= d.outagesBefore
	d.locked(func() {
		d.addConditions(&now)
		now.Managers, d.steppedAt = core.Publish(d.env, d.members.leaders), d.env.Now()
	})
	return now
}

// hold holds a promise back until the ledger has the job's present state. The promise is fulfilled at once if there is
// no ledger, or if the job has expired and the ledger is not shared with other gates.
func (d *driver) hold(p promise) {
	_, marks := p.to.(relayer)
	switch {
	case p.Answer.Body == nil && p.Err == nil && len(p.Calls) == 0 && !p.Ended:
	case d.writer == nil, d.view.Load().Stage == job.Expired && !d.writer.Shared:
		d.fulfill(p)
	case !marks || len(d.held) < maxHeldBack:
		d.held = append(d.held, p)
	}
}

// fulfill does what a step has promised.
func (d *driver) fulfill(p promise) {
	d.rules.fulfilled(p)
	if p.Ended {
		d.locked(func() {
			d.budgets.endJob(d.specBytes)
			d.specBytes = 0
			d.queue.Release(&d.Job)
		})
	}
	for _, c := range p.Calls {
		d.call(c)
	}
	if p.Err != nil {
		p.to.Fail(p.Err)
	} else if p.Answer.Body != nil {
		p.to.Reply(p.Answer.At(d.now(), d.stopped.Load()))
	}
}

// call starts a task that sends the requests of c. It ends when all have a response, or the job is forgotten.
func (d *driver) call(c job.Call) {
	d.env.Go("job/"+d.ID+"/"+c.Name+"/"+c.Datacenter, func() {
		for _, m := range c.Requests {
			request := func() wire.Message { return m.At(d.now(), d.stopped.Load()) }
			err := d.callManager(d.life, c.Datacenter, m.Method, request, func(int) bool {
				d.counters.dispatchesFailed.Add(1)
				return d.life.Err() == nil
			})
			if rpc.IsPermanent(err) {
				d.env.Log().Warn("refused", "method", m.Method, "job", d.ID, "by", c.Datacenter, "error", err)
			}
		}
		d.locked(func() {
			if c.Adopter != 0 && c.Adopter == d.members.leaders[c.Datacenter].Incarnation {
				d.unadopted = slices.DeleteFunc(d.unadopted, func(other string) bool { return other == c.Datacenter })
			}
		})
	})
}

// untilCheckpoint returns the time until the job has to be written, or removed.
func (d *driver) untilCheckpoint() time.Duration {
	switch {
	case d.writing != nil: // the driver is notified when the write ends
		return core.Forever
	case d.view.Load().Stage == job.Expired, d.writer != nil && d.urgent:
		return 0
	case d.writer == nil, len(d.held) == 0 && d.savedPush == d.lastPush:
		return core.Forever
	}
	return max(d.savedAt.Add(checkpointInterval).Sub(d.env.Now()), 0)
}

// checkpoint begins to write the job, if a write is due. An expired job is removed from the ledger before anybody
// learns that the gate has forgotten it.
func (d *driver) checkpoint() {
	if d.untilCheckpoint() > 0 {
		return
	}
	stage := d.view.Load().Stage
	c := &checkpoint{
		promises: d.held, removal: stage == job.Expired, stopped: stage != job.Active, stopping: stage >= job.Stopping,
	}
	d.writing, d.held, d.urgent, d.savedAt, d.savedPush = c, nil, false, d.env.Now(), d.lastPush
	var changes []ledger.Change
	d.changeLog(func() {
		switch {
		case d.writer == nil:
		case c.removal:
			changes = d.records.Removal(d.job)
		default:
			changes = d.records.Checkpoint(d.job, d.now())
			d.env.Note(fact.Stored{Job: d.ID, Number: d.records.Number})
			d.rules.storing()
		}
	})
	d.writer.Put(changes, func() {
		c.written.Store(true)
		d.signal.Notify()
	})
}

// finishCheckpoint releases the pushes of a written checkpoint to subscribers, and fulfills its promises.
func (d *driver) finishCheckpoint(c *checkpoint) {
	d.writing = nil
	if c.removal {
		c.promises = append(c.promises, d.held...)
	} else {
		d.env.Note(fact.Saved{Job: d.ID, Number: d.records.Number})
	}
	if c.stopping {
		d.stopStored.Store(true)
	}
	if c.stopped {
		d.stopped.Store(true)
	}
	for _, p := range c.promises {
		d.fulfill(p)
	}
	d.changeLog(func() { d.feed.allow(d.savedPush) })
}
