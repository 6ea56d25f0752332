package job

import (
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/gate/internal/accounting"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/wire"
)

// Now has the time of a step, and the gate's conditions at that time. The conditions are passed with each step, because
// as events they could wait in a queue and become stale.
type Now struct {
	Time      stats.Time         // by the job's clock, which never runs backwards, also not across restarts
	Wall      stats.Time         // by the gate's wall clock
	Clock     jobclock.Bounds    // the job's clock, in the form that is sent to managers
	Level     backpressure.Level // the job's current backpressure level
	Managers  map[string]Manager // the leading manager of each datacenter
	Contact   stats.Time         // when a client last submitted the job, subscribed to it or took a push
	Stored    uint64             // the ledger has the pushes up to this number
	Delivered uint64             // every subscriber has the pushes up to this number
	Archived  uint64             // the archive has the result of the pushes up to this number
	Failure   error              // why the ledger cannot be written, or nil
	Outage    time.Duration      // total time that the ledger has failed since this gate took the job

	// The following fields are used only for the job's record of incidents, such as outages.
	Silent          []Silence  // the managers of the job that are absent
	Outages         []Outage   // latest outages of the gate and its ledger; they may predate the job
	PredecessorSeen stats.Time // the last sign of life of the previous gate
	StopRequested   stats.Time // when the shutdown of the gate was requested; 0: never
}

// Manager is the manager that leads a datacenter. Incarnation is 0 until it has registered at this gate.
type Manager struct {
	Incarnation, Term uint64
	Edition           uint32           // the newest version of the job format that the manager understands
	Arrival           jobclock.Arrival // when the manager's last heartbeat arrived

	Profile *ManagerProfile // never changed; nil until it has registered
}

// Event is something that happens to a job.
type Event interface{ apply(*Job) }

type (
	// Tick makes the job do what follows from earlier events, and what is due by now. The driver, the gate's task that
	// calls Step, sends it when no other event is queued: after other events, when a condition in Now has changed, and
	// at Effects.Wake.
	Tick struct{}
	// Submitted is a submission with the job's idempotency key. It gets its response once the job is stored. If Refusal
	// is set, that is the response.
	Submitted struct {
		Known   bool // the idempotency key was known before
		Refusal error
	}
	// Request is a call about the job, by a client or a manager.
	Request struct{ wire.Message }
	// Stop is a cancellation that no gate could store at the time, and that other nodes have remembered and now report.
	// It gets no response.
	Stop struct {
		Reason string
		Cause  protocol.CancelCause
	}
	// Change is a client's request to change the load. Admit gets the job's specification with the new rate, and
	// returns an error to refuse the change, or nil to let it be made.
	Change struct {
		*protocol.Change
		Admit func(*protocol.JobSpec) error
	}
	// Entries are the measurements that a datacenter has relayed. The response has marks, which acknowledge them.
	Entries struct {
		Datacenter string
		Reports    []accounting.Report
		Sent       stats.Time         // send time, by the clock that numbers the workers' windows; 0: not known
		Complete   *protocol.Complete // set instead of Reports
	}
	// Queued says why a Start, a set of workflows that begin together, waits in the queue. Place is its position there.
	// Missing means that a datacenter is absent, or has too few cores.
	Queued struct {
		Start   *Start
		Place   uint32
		Why     string
		Missing bool
	}
	// Turn says that a share has its turn: the gate is about to dispatch it to its manager. The response is the
	// protocol.Dispatch to send.
	Turn struct{ Share Share }
	// Split is the final outcome of a dispatch: how the manager has divided the share into shards. The response is an
	// error if the share has to be dispatched again.
	Split struct {
		Start   *Start
		Share   Share
		Split   *protocol.Split
		Refusal error // set if the manager has returned no split
	}
	// ManagerReplaced says that a datacenter has a new manager, which knows no jobs.
	ManagerReplaced struct{ Datacenter string }
	// Resume is the first event of a restored job. StoredAt is the time of its last checkpoint.
	Resume struct{ StoredAt stats.Time }
	// Shutdown says that the gate stops. A job without a ledger is cancelled, and waits for its measurements for Wait.
	Shutdown struct{ Wait time.Duration }
)

// Step changes the job as an event requires, and returns what is to be done. It never waits.
func (j *Job) Step(now Now, event Event) Effects {
	// j.withheld says that backpressure has held pushes back at some time since the last Tick began.
	j.withheld = j.withheld || now.Level == backpressure.Reject
	j.now, j.effects = now, Effects{}
	if j.withheld && j.stage < Ended {
		j.accounting.NoteRejection(now.Time)
	}
	j.applyAndRecord(event)
	return j.effects
}

func (Tick) apply(j *Job) {
	for changed := true; changed && j.stage < Ended; { // one transition can make another transition due
		changed = j.transition()
	}
	j.withheld = j.now.Level == backpressure.Reject
	if j.stage < Ended {
		next, err := j.accounting.PushClosed(j.now.Time, j.now.Level, j.statusToPush)
		j.notePushError(err)
		j.effects.Wake = min(next, j.nextDecision())
	} else if j.stage < Expired {
		j.reconcile() // pushes a revised result if data has arrived after the job's end
		j.retain()    // decides how long the ended job is kept
	}
	j.stopUnstored() // stops the load even if the ledger cannot store the job's end
}

// transition makes the first transition that is due, and reports whether any was due. An end comes before a start: a
// job that is over must not begin a workflow or get more time.
func (j *Job) transition() (changed bool) {
	changed = j.cancelUnattended()
	if !changed {
		changed = j.decide() // ends the workflows whose outcome is known, and the job after the last workflow
	}
	if changed || j.stage != Active || j.mayBeOverdue() {
		return changed
	}
	j.requeue()                         // queues the workflows whose dispatch was under way at the previous gate
	return j.queueReady() || j.extend() // extend extends the deadline if it is near and the job makes progress.
}

func (e Submitted) apply(j *Job) {
	switch refusal := j.cannotPromise(); {
	case refusal == nil:
		// Token is the fencing token of all jobs, and Edition is the version of the job format.
		j.answer(&protocol.Submitted{
			Job: j.id, Token: Token, Known: e.Known, GateBoot: j.config.Boot, Edition: protocol.Edition,
		}, e.Refusal)
	case e.Refusal == nil:
		j.effects.Refusal = j.unstoredError("job %s is accepted, but may not be stored")
	default:
		j.effects.Refusal = refusal
	}
}

func (e Request) apply(j *Job) {
	j.effects.Refusal = j.cannotPromise()
	if cancel, is := e.Message.(*protocol.Cancel); is {
		j.cancel(cancel)
		return
	}
	if j.effects.Refusal != nil {
		return
	}
	switch in := e.Message.(type) {
	case *protocol.StatusRequest:
		status := j.status()
		status.Criteria = j.spec.Criteria
		j.effects.Answer.Body = status // not urgent: the response can wait for the next checkpoint
	case *protocol.Subscribe:
		j.answer(&protocol.Subscribed{Last: j.accounting.Pushes.Last(), GateBoot: j.config.Boot}, nil)
	case *protocol.Result:
		j.answer(&protocol.Taken{}, j.takeResult(*in))
	case *protocol.CloseStream:
		j.answer(j.closeAttempt(in))
	case *protocol.NextAttempt:
		j.answer(j.openSuccessor(in))
	case *protocol.Refused:
		j.answer(&protocol.Taken{}, j.takeRefused(in))
	}
}

// apply counts entries. While the ledger fails, workers get no marks and hold their newer entries back. Their
// datacenter then counts as silent, so that windows stay open for the held entries.
func (e Entries) apply(j *Job) {
	isCurrent := j.now.Failure == nil
	switch {
	case j.stage == Expired, e.Complete != nil && !isCurrent:
	case e.Complete != nil:
		j.accounting.Complete(e.Datacenter, e.Complete.Through, j.now.Time)
	default:
		j.synchronize(e)
		if isCurrent {
			j.accounting.NoteContact(e.Datacenter, j.now.Time)
		}
		if marks := j.accounting.Apply(e.Reports, Token, j.now.Time); len(marks) > 0 {
			j.effects.Answer.Body = &protocol.Marks{Marks: marks} // not urgent: marks can wait for the next checkpoint
		}
	}
}

func (e Shutdown) apply(j *Job) {
	if !j.config.Ledger && j.stage < Ended {
		j.endSoon(protocol.JobCancelled, "the gate was stopped", e.Wait)
		j.ending.cause = protocol.CancelByGate
	}
	j.answer(&protocol.Taken{}, nil)
}

// cannotPromise returns an error if no request can get a response now, because the ledger cannot store what the
// response would promise. A response needs no write if the job has ended and is fully stored, and the ledger is not
// shared with other gates.
func (j *Job) cannotPromise() error {
	if j.now.Failure == nil || !j.config.SharedLedger && j.stage >= Ended && j.isStored() {
		return nil
	}
	return rpc.Errorf(rpc.Busy, "the gate cannot write its ledger: %v", j.now.Failure)
}

// unstoredError returns the response to a request that the job has applied, while the ledger cannot be written. Its
// code is indefinite, because rpc.Busy would tell the client that the request has had no effect. format takes the job's
// id.
func (j *Job) unstoredError(format string) error {
	text := fmt.Sprintf(format, j.id) + ": the gate cannot write its ledger"
	if j.now.Failure != nil {
		text += ": " + j.now.Failure.Error()
	}
	return rpc.Errorf(rpc.Internal, "%s", text)
}
