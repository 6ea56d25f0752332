package worker

import (
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/internal/stops"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
	"github.com/windtunnel/windtunnel/core/stats"
)

// handleRun accepts an attempt or refuses it with the reason. A repeated request gets the same reply while the
// attempt runs, and afterwards how it ended.
func (w *Worker) handleRun(_ core.Address, in *protocol.Run, r rpc.Responder) {
	w.commands.Answer(r, func() {
		running, err := w.accept(*in)
		if err != nil {
			w.counters.runsRefused.Add(1)
			r.Fail(err)
			return
		}
		r.Reply(&running)
	})
}

func (w *Worker) accept(run protocol.Run) (protocol.Running, error) {
	none := protocol.Running{}
	if run.Incarnation != w.incarnation {
		return none, rpc.Errorf(rpc.NotFound, "worker %s: incarnation %d is gone", w.config.Name,
			run.Incarnation)
	}
	if run.Owner == nil { // the manager predates the last release: all supported releases set Owner
		return none, rpc.Errorf(rpc.Invalid, "%v", protocol.Unsupported("the manager of worker "+w.config.Name))
	}
	if a := w.find(run.Stream); a != nil && run.Token < a.run.Token {
		return none, w.staleTokenError(run.Stream.Job, run.Token)
	} else if a != nil {
		a.extend(w.env.Now().Add(run.Deadline)) // a new manager may know a later deadline
		if err := run.Plan.Validate(); err != nil {
			return none, rpc.Errorf(rpc.Invalid, "worker %s: %v", w.config.Name, err)
		}
		a.changes.offer(run.Plan.Changes)
		if run.GivenUp {
			a.stop("its workflow was given up", nil)
		}
		return a.running(), nil
	}
	if how, ended := w.tombstones.find(run.Stream); ended {
		return how, nil
	}
	if w.tombstones.jobHasEnded(run.Stream.Job) {
		return none, rpc.Errorf(rpc.Conflict, "worker %s: job %s has ended here", w.config.Name,
			run.Stream.Job)
	}
	if w.leaving.Begun() {
		return w.decline(run.Stream), nil
	}
	if err := run.Stream.Validate(); err != nil {
		return none, rpc.Errorf(rpc.Invalid, "worker %s: %v", w.config.Name, err)
	}
	if run.Deadline > 0 && w.roundTrips.IsVague(run.Clock, w.env.Now()) {
		return none, rpc.Errorf(rpc.Busy, "worker %s: the job's time is uncertain after a late heartbeat",
			w.config.Name)
	}
	if err := w.awaitFiles(&run); err != nil {
		return none, err
	}
	lease, err := w.leaseFor(&run)
	if err != nil {
		return none, err
	}
	if err := w.start(run, lease); err != nil {
		w.leases.release(lease)
		return none, rpc.Errorf(rpc.Invalid, "worker %s: %s", w.config.Name, run.Target.Hide(err.Error()))
	}
	return none, nil
}

// leaseFor grants the lease of an attempt, unless the manager may have declared this worker dead since it sent the run
// request. That is possible if no manager has responded for the duration run.Silence, or if the request's age exceeds
// that duration. The age counts from run.Stamp, the time of the newest heartbeat that the manager had received when it
// sent the request.
func (w *Worker) leaseFor(run *protocol.Run) (*lease, error) {
	now, silence := w.env.Now(), run.Silence
	if now.Sub(core.Instant(run.Stamp)) >= silence {
		return nil, rpc.Errorf(rpc.Busy, "worker %s: the order was too long on its way", w.config.Name)
	}
	lease := w.leases.grant(now, silence)
	if lease == nil {
		return nil, rpc.Errorf(rpc.Busy, "worker %s: no manager has responded for %v", w.config.Name, silence)
	}
	return lease, nil
}

func (w *Worker) staleTokenError(job string, token uint64) error {
	return rpc.Errorf(rpc.NotOwner, "worker %s: token %d is stale for job %s", w.config.Name, token, job)
}

// handleStop ends the load of a job here, and refuses attempts of it that arrive later.
func (w *Worker) handleStop(_ core.Address, in *protocol.Stop, r rpc.Responder) {
	w.commands.Answer(r, func() {
		attempts, err := w.ofJob(in.Job, in.Token)
		if err != nil {
			r.Fail(err)
			return
		}
		w.tombstones.addJob(in.Job, w.env.Now())
		w.env.Note(fact.StopReached{Stream: stats.Stream{Job: in.Job}, Why: "job " + in.Reason.String()})
		for _, a := range attempts {
			a.stop("job "+in.Reason.String(), nil)
		}
		r.Reply(&protocol.Taken{}) // an empty acknowledgement
	})
}

// handleStops stores the job cancellations ("orders") that a manager sends when it refuses this worker, and queues a
// command that obeys them. If the command queue is full, that command is dropped; the manager sends the orders again.
func (w *Worker) handleStops(_ core.Address, in *stops.List, _ rpc.Responder) {
	kept := w.stops.Load()
	all, _ := kept.With(in.Orders...)
	w.stops.CompareAndSwap(kept, all)
	w.commands.Offer(func() { w.obeyStops(in) })
}

// obeyStops stops the attempts to which an order in the list applies. The worker checks this itself, because a manager
// that has started while no gate leads does not know the jobs.
func (w *Worker) obeyStops(orders *stops.List) {
	for _, a := range w.attempts {
		if orders.Stops(a.run.Stream.Job, a.run.Owner) {
			a.stop("its job is cancelled", nil)
		}
	}
}

// handleExtend extends the deadline of a job's attempts. Attempts that arrive later carry their own deadline.
func (w *Worker) handleExtend(_ core.Address, in *protocol.Extend, r rpc.Responder) {
	w.commands.Answer(r, func() {
		attempts, err := w.ofJob(in.Job, in.Token)
		if err != nil {
			r.Fail(err)
			return
		}
		for _, a := range attempts {
			a.extend(w.env.Now().Add(in.Left))
		}
		r.Reply(&protocol.Taken{})
	})
}

// ofJob returns a job's attempts, or an error if the token is stale.
func (w *Worker) ofJob(job string, token uint64) (attempts []*attempt, err error) {
	for _, a := range w.attempts {
		if a.run.Stream.Job == job && token < a.run.Token {
			w.counters.staleRefused.Add(1)
			return nil, w.staleTokenError(job, token)
		}
		if a.run.Stream.Job == job {
			attempts = append(attempts, a)
		}
	}
	return attempts, nil
}

// handleMarks frees durable entries and applies the gate's decisions about streams. Marks that find the queue full
// are lost like any message: their entries are sent and marked again.
func (w *Worker) handleMarks(_ core.Address, in *protocol.Marks, _ rpc.Responder) {
	w.commands.Offer(func() {
		w.setLevel(in.Level)
		for i := range in.Marks {
			if in.Marks[i].Incarnation == w.incarnation {
				w.applyMark(&in.Marks[i])
			}
		}
	})
}

func (w *Worker) applyMark(m *protocol.Mark) {
	a := w.find(m.Stream)
	if a == nil || a.stream.isClosed() || m.Token != 0 && m.Token < a.run.Token {
		return
	}
	if err := a.outbox.Durable(time.Duration(w.env.Now()), m.Durable); err != nil {
		w.env.Log().Warn("mark ignored", "stream", m.Stream.String(), "error", err)
		return
	}
	if m.Want > 0 { // The gate wants the entries from this number on again.
		a.outbox.Want(m.Want)
	}
	switch {
	case m.Closed:
		a.close("the gate closed it")
	case m.Ended:
		a.stream = streamComplete
		if !a.outbox.Done() {
			a.drop("the gate does not know it", false)
		}
		a.stop("the gate does not know it", nil)
	}
}

// close ends an attempt whose entries are no longer taken, and reports its counts.
func (a *attempt) close(why string) {
	a.worker.rules.closed(a)
	a.stream = streamClosed
	a.outbox.Close()
	a.stop(why, nil)
	if a.hasEnded() {
		a.reportCounts()
	}
}
