package gate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/gate/internal/pushlog"
	"github.com/windtunnel/windtunnel/core/internal/duty"
	"github.com/windtunnel/windtunnel/core/protocol"
)

// driverRules are the invariants and obligations that simulations check for one job and its driver, the gate's task for
// that job. They are nil in production.
//
// A new manager adopts a job when the gate hands it the job's state.
type driverRules struct {
	*duty.Rules
	d *driver

	adopters  []uint64            // for each of d.Datacenters: the incarnation of the manager that knows the job
	first     map[string]uint64   // by datacenter: its first manager, which may know the job from an earlier gate
	notices   map[notice]bool     // false while the notice must still be sent, true once its manager has confirmed it
	tasks     map[string][]string // by datacenter: the names of the tasks that may call its manager
	askers    []asker             // the callers that wait for a response
	followers map[core.Address]*follower
}

// notice is a decision about the job that one incarnation of a manager must receive.
type notice struct {
	job.Decision
	manager uint64
}

// follower records how a client has responded to pushes since it last subscribed.
type follower struct {
	since  core.Instant
	has    uint64 // number of the last push that the client has
	failed bool   // the latest call to the client has failed
	stale  bool   // the client has subscribed again
}

// ofDriver returns the rules of a job that was just accepted or restored.
func (r *rules) ofDriver(d *driver) *driverRules {
	if r == nil {
		return nil
	}
	own := &driverRules{
		Rules: duty.NewRules(d.life, d.env, d.signal), d: d, adopters: make([]uint64, len(d.Datacenters)),
		notices: map[notice]bool{}, tasks: map[string][]string{}, followers: map[core.Address]*follower{},
		first: map[string]uint64{},
	}
	for _, x := range d.members.managers {
		own.adoptedBy(x)
	}
	d.job.CheckRestored(own.Rules)
	own.AllowSpuriousWakeUps()
	own.AfterStep(own.checkShared)
	own.BeforeSleep(own.checkOwned)
	return own
}

// adoptedBy records that a manager knows the job.
func (r *driverRules) adoptedBy(x *manager) {
	if i := slices.Index(r.d.Datacenters, x.datacenter); i >= 0 {
		r.adopters[i] = x.incarnation
	}
}

// checkShared checks the invariants of the state that other tasks change while the driver sleeps.
func (r *driverRules) checkShared() {
	d := r.d
	if r.Awake() {
		return
	}
	if len(d.replaced) > 0 {
		r.Fail("a job is woken for a new manager", "job %s sleeps, but has new managers: %v", d.ID, d.replaced)
	}
	if level := d.job.LatestStep().Level; level != d.levelNow() {
		r.Fail("a job is woken for a new level", "job %s sleeps at level %v, expected %v", d.ID, level, d.levelNow())
	}
	if d.writing != nil && d.writing.written.Load() {
		r.Fail("a job is woken when its checkpoint is written", "job %s sleeps with %d promises that are stored", d.ID,
			len(d.writing.promises))
	}
	for _, datacenter := range d.unadopted {
		if !r.isCalling(datacenter) {
			r.Fail("an adoption that a manager expects is under way",
				"job %s has no call to %s: none waits for the ledger, and none of the tasks %v runs", d.ID, datacenter,
				r.tasks[datacenter])
		}
	}
	if d.view.Load().Stage >= job.Ended {
		return
	}
	for _, x := range d.members.managers {
		if i := slices.Index(d.Datacenters, x.datacenter); i >= 0 && r.adopters[i] != x.incarnation &&
			!slices.Contains(d.unadopted, x.datacenter) {
			r.Fail("a new manager expects a job until it has adopted it",
				"job %s: incarnation %d leads %s and %d knows the job, but the job is unadopted only in %v",
				d.ID, x.incarnation, x.datacenter, r.adopters[i], d.unadopted)
		}
	}
}

// maxUnstored is how long a held-back response or call may wait for its checkpoint to begin. After a longer wait, peers
// would soon retry.
const maxUnstored = 500 * time.Millisecond

// checkOwned checks the invariants of the state that only the driver changes. It is called before the driver sleeps.
func (r *driverRules) checkOwned() {
	d, now := r.d, r.d.env.Now()
	if due := d.job.CheckTick(r.Rules); due != accounting.Never {
		r.AssertWakesBy(now.Add(due.Sub(d.now())), "a timer wakes a job for its next decision", d.ID)
	}
	if d.writer != nil && d.writing == nil {
		if len(d.held) > 0 || d.lastPush > d.feed.sendLimit {
			r.AssertWakesBy(now.Add(maxUnstored), "a timer stores what a job has promised", d.ID)
		}
		if d.urgent {
			r.Fail("a decision is stored at once", "job %s has an urgent checkpoint with %d promises, and writes none",
				d.ID, len(d.held))
		}
	}
	stage := d.view.Load().Stage
	starts, hasTarget := d.queue.Of(&d.Job)
	if len(starts) == 0 && d.job.NeedsStart() {
		r.Fail("a workflow that may start is in the queue",
			"job %s has a workflow that waits for its splits, and no start in the queue", d.ID)
	}
	for _, s := range starts {
		if stage != job.Active {
			r.Fail("only active jobs are in the queue", "job %s is %v, and %s is in the queue", d.ID, stage, s.Workflow)
		}
		if task := "job/" + d.ID + "/start/" + s.Workflow; !r.Runs(task) {
			r.Fail("each start in the queue has its task", "expected a task %s, but the node has none", task)
		}
	}
	// A target is a service under load, which a job reserves.
	if !hasTarget && stage == job.Active && d.job.Involved() && len(d.Targets) > 0 {
		r.Fail("a job that may send load has its targets", "job %s holds no target, expected %v", d.ID, d.Targets)
	}
	isOver := stage >= job.Ended && !r.holds(func(p promise) bool { return p.Ended })
	if isOver != (d.specBytes == 0) {
		r.Fail("a job has its memory until its end is stored", "job %s is %v and has %d bytes; its end is stored: %v",
			d.ID, stage, d.specBytes, isOver)
	}
	if isOver && hasTarget {
		r.Fail("a job frees its targets when its end is stored", "job %s is %v, and still holds some of %v", d.ID,
			stage, d.Targets)
	}
}

// holds reports whether any promise (a held-back response or call) for which is returns true waits for the ledger.
func (r *driverRules) holds(is func(promise) bool) bool {
	return slices.ContainsFunc(r.d.held, is) || r.d.writing != nil && slices.ContainsFunc(r.d.writing.promises, is)
}

// isCalling reports whether a call to the manager of a datacenter is under way, or waits for the ledger.
func (r *driverRules) isCalling(datacenter string) bool {
	return slices.ContainsFunc(r.tasks[datacenter], r.Runs) || r.holds(func(p promise) bool {
		return slices.ContainsFunc(p.Calls, func(c job.Call) bool { return c.Datacenter == datacenter })
	})
}

// stepped registers the obligations that the job has after it has handled an event.
func (r *driverRules) stepped(l queuedEvent, effects *job.Effects) {
	if r == nil {
		return
	}
	d := r.d
	for _, c := range slices.Concat(effects.Calls, effects.Stops) {
		if task := "job/" + d.ID + "/" + c.Name + "/" + c.Datacenter; !slices.Contains(r.tasks[c.Datacenter], task) {
			r.tasks[c.Datacenter] = append(r.tasks[c.Datacenter], task)
		}
	}
	for _, x := range d.members.managers {
		r.first[x.datacenter] = cmp.Or(r.first[x.datacenter], x.incarnation)
	}
	for decision := range d.job.Decisions() {
		n := notice{decision, d.members.leaders[decision.Datacenter].Incarnation}
		if _, known := r.notices[n]; !known && n.manager != 0 {
			r.oweNotice(n, l.event)
		}
	}
	// l.from is the sender of the event. If it is a relayer, a manager that relays entries, it is owed no response: the
	// gate acknowledges the entries with marks, in separate messages.
	if _, marks := l.from.(relayer); l.from != nil && !marks && effects.Refusal == nil {
		to := l.from
		r.askers = append(r.askers, to)
		r.Owe(core.Obligation{
			Name: "a request about a job gets its response", Subject: d.ID,
			Done:   func() bool { return !slices.Contains(r.askers, to) },
			Served: func() bool { return r.holds(func(p promise) bool { return p.to == to }) },
		})
	}
}

// storing is called when the job is encoded for the ledger. It checks one checkpoint in eight, and those of a job that
// is being stopped or has ended. Checking all would take an eighth of a run's time.
func (r *driverRules) storing() {
	if r != nil && (r.d.records.Number%8 == 5 || r.d.view.Load().Stage >= job.Stopping) {
		r.d.job.CheckStored(r.Rules)
	}
}

// fulfilled is called when a promise is fulfilled.
func (r *driverRules) fulfilled(p promise) {
	if r != nil {
		r.askers = slices.DeleteFunc(r.askers, func(to asker) bool { return to == p.to })
	}
}

// oweNotice registers the obligation to send a notice to its manager. after is the event that led to the decision.
func (r *driverRules) oweNotice(n notice, after job.Event) {
	d, name := r.d, "the leading manager is sent each opened share with its newest plan"
	switch {
	case n.Extensions > 0:
		name = "the leading manager is sent the newest deadline"
	case n.GivenUp:
		name = "the leading manager is sent each share that is given up"
	case n.Workflow == "":
		name = "the leading manager is sent the end of a job"
	}
	r.notices[n] = false
	r.Owe(core.Obligation{
		Name: name, Subject: fmt.Sprintf("%s in %s, after %T", d.ID, n.Datacenter, after),
		Done: func() bool {
			return r.notices[n] || d.members.leaders[n.Datacenter].Incarnation != n.manager ||
				!d.job.HasDecision(n.Decision)
		},
		Served: func() bool { return r.isCalling(n.Datacenter) },
	})
}

// confirmed records which notices a manager has received, once it has responded to a call.
func (r *driverRules) confirmed(c duty.Call) {
	for _, x := range r.d.members.managers {
		knows := func(workflow string, changes int, isGivenUp bool) {
			decision := job.Decision{Datacenter: x.datacenter, Workflow: workflow, Changes: changes}
			r.notices[notice{decision, x.incarnation}] = true
			if isGivenUp {
				decision.Changes, decision.GivenUp = 0, true
				r.notices[notice{decision, x.incarnation}] = true
			}
		}
		knowsDeadline := func() {
			if decision, isExtended := r.d.job.DeadlineFor(x.datacenter); isExtended {
				r.notices[notice{decision, x.incarnation}] = true
			}
		}
		if x.address != c.To {
			continue
		}
		switch in := c.Request.(type) {
		case *protocol.Extend, *protocol.Dispatch:
			knowsDeadline()
		case *protocol.JobEnd:
			knows("", 0, false)
		case *protocol.Open:
			knows(in.Workflow, len(in.Changes), in.GivenUp)
		case *protocol.Adopt:
			if in.Manager != x.incarnation {
				continue
			}
			for i := range in.Shares { // A manager ignores the adoption of a job that it knows.
				if s := &in.Shares[i]; len(s.Attempts) > 0 && in.Manager != r.first[x.datacenter] {
					knows(s.Workflow.Name, len(s.Workflow.Plan.Changes), s.GivenUp)
					knowsDeadline()
				}
			}
			if !in.More {
				r.adoptedBy(x)
			}
		}
	}
}

// subscribed is called when a client that has the pushes up to a number subscribes, or subscribes again.
func (r *driverRules) subscribed(s *subscription, has uint64) {
	if r == nil {
		return
	}
	d, f := r.d, &follower{since: r.d.env.Now(), has: has}
	if earlier := r.followers[s.client]; earlier != nil {
		earlier.stale = true
	}
	r.followers[s.client] = f
	isSubscribed := func() bool { return slices.Contains(d.feed.subscriptions, s) }
	if s.rules == nil {
		s.rules = core.NewRules(d.life, d.env, s.signal)
	}
	s.rules.Owe(core.Obligation{
		Name: "a subscribed client gets every stored push, until a call to it fails", Subject: d.ID,
		Done: func() bool { return f.stale || f.failed && !isSubscribed() },
		// The client must have each push up to sendLimit. A gap is a push that stands for dropped pushes. If it also
		// covers pushes which are not stored yet, it waits for the next checkpoint.
		Served: func() bool { return d.job.Accounting().Pushes.Count(f.has, d.feed.sendLimit) == 0 && isSubscribed() },
	})
}

// pushed records how a client has responded to pushes.
func (r *driverRules) pushed(c duty.Call, batch *pushlog.Batch) {
	if f := r.followers[c.To]; f != nil && c.Sent >= f.since {
		taken := c.Reply.(*protocol.PushTaken).Through
		f.has, f.failed = max(f.has, taken), c.Err != nil || taken < batch.First
	}
}
