package gate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/backpressure"
	"github.com/windtunnel/windtunnel/core/gate/internal/job"
	"github.com/windtunnel/windtunnel/core/internal/jobclock"
	"github.com/windtunnel/windtunnel/core/internal/registration"
	"github.com/windtunnel/windtunnel/core/jobspec"
	"github.com/windtunnel/windtunnel/core/ledger"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/rpc"
)

// checkHello validates a manager's hello, its request to register.
func checkHello(in *protocol.ManagerHello) error {
	if err := job.CheckName("datacenter", in.Datacenter); err != nil {
		return err
	}
	if in.Edition < protocol.MinEdition {
		return protocol.Unsupported("the manager of datacenter " + in.Datacenter)
	}
	if in.Boot == 0 {
		return errors.New("boot: 0, must be drawn at boot")
	}
	if in.Place == "" || len(in.Place) > maxPlace {
		return fmt.Errorf("place: %d bytes, must be 1 to %d", len(in.Place), maxPlace)
	}
	return nil
}

// register handles a manager's hello.
func (t *term) register(from core.Address, in *protocol.ManagerHello, r rpc.Responder) {
	if err := checkHello(in); err != nil {
		r.Fail(rpc.Errorf(rpc.Invalid, "registration: %v", err))
		return
	}
	t.answerHello(from, in, r, 0)
}

// answerHello responds to a manager's hello once the ledger records which manager leads, because the same manager must
// lead after a restart of the gate. outlived is 0, unless the sender has just responded to a ping (see rivalError):
// then it is the boot id of the leading manager, which the sender may now replace.
func (t *term) answerHello(from core.Address, in *protocol.ManagerHello, r rpc.Responder, outlived uint64) {
	answer, unstored, err := t.admitManager(r.Caller(), in, outlived)
	if rival, ok := errors.AsType[rivalError](err); ok {
		registration.Pinger{Env: t.env, Node: t.node, Timeout: t.config.DispatchTimeout}.IfAlive(t.ctx, r, func() {
			if t.ctx.Err() != nil || !t.holdsLease() {
				r.Fail(rpc.Errorf(rpc.StandBy, "%v", errLeaseEnded))
				return
			}
			t.answerHello(from, in, r, rival.boot)
		})
		return
	}
	if err != nil {
		r.Fail(err)
		return
	}
	if !answer.Standby {
		t.env.Log().Info("manager registered", "datacenter", in.Datacenter, "manager", string(from), "cores", in.Cores)
	}
	if unstored == nil {
		r.Reply(answer)
		return
	}
	// Promise writes the changes to the ledger and then calls the function. It fails at once if the ledger is failing.
	err = t.writer.Promise(unstored, func() {
		t.locked(func() {
			x := t.members.find(in.Datacenter)
			x.stored = x.stored || x.Term == answer.Term
		})
		r.Reply(answer)
	})
	if err != nil {
		r.Fail(err)
	}
}

// rivalError means that a manager must respond to a ping before it replaces a manager with another boot id. The ping
// proves that its hello is not a late message of a crashed process.
type rivalError struct{ boot uint64 }

func (e rivalError) Error() string { return fmt.Sprintf("the manager of boot %d leads", e.boot) }

// admitManager decides whether a manager leads. It returns the response, and what has to be stored before that is sent.
func (t *term) admitManager(
	from core.Address, in *protocol.ManagerHello, outlived uint64,
) (answer *protocol.GateHello, unstored []ledger.Change, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.env.Now()
	answer = &protocol.GateHello{GateBoot: t.boot, Level: t.inboundLevel(), Standby: t.members.standsBy(in, now)}
	if answer.Standby {
		return answer, nil, nil
	}
	if x := t.members.lastLeaderOf(in.Datacenter); x != nil && x.Boot != 0 && x.Boot != in.Boot && x.Boot != outlived {
		return nil, nil, rivalError{x.Boot}
	}
	before := t.members.find(in.Datacenter)
	again := before != nil && before.Boot == in.Boot
	x := t.members.register(from, *in, now)
	if x == nil {
		return nil, nil, rpc.Errorf(rpc.Busy, "%d datacenters are registered, the most that there may be",
			jobspec.MaxDatacenters)
	}
	t.refreshLevels(now)
	if x.level > backpressure.None {
		// Wake the maintenance task: a backpressure level that had expired applies again, and needs a new timer.
		t.upkeep.Notify()
	}
	x.Earlier = max(x.displacedUntil.Sub(now), 0)
	answer.Incarnation, answer.Term, answer.Earlier = x.incarnation, x.Term, x.Earlier
	t.requireAdoption(in.Datacenter, again)
	answer.Adopt = t.unadoptedJobs(in.Datacenter)
	t.queue.Update()
	if !x.stored {
		unstored = []ledger.Change{x.Change(in.Datacenter)}
	}
	return answer, unstored, nil
}

// requireAdoption records that a datacenter has a new manager, which knows no jobs. That manager must first adopt the
// jobs that have not ended, or that still lack the datacenter's result. again means that the same manager has
// registered again. Called under the lock.
func (t *term) requireAdoption(datacenter string, again bool) {
	for _, d := range t.order { // the drivers of all jobs, in the order of their acceptance
		if !slices.Contains(d.Datacenters, datacenter) {
			continue
		}
		view := d.view.Load()
		isNew := !again && (view.Stage < job.Ended || slices.Contains(view.Awaited, datacenter))
		if !again && !isNew && !slices.Contains(d.replaced, datacenter) {
			// The job has ended before the previous manager adopted it. The new manager must not wait for it.
			d.unadopted = slices.DeleteFunc(d.unadopted, func(other string) bool { return other == datacenter })
		}
		if isNew && !slices.Contains(d.replaced, datacenter) {
			d.replaced = append(d.replaced, datacenter)
		}
		if isNew && !slices.Contains(d.unadopted, datacenter) {
			d.unadopted = append(d.unadopted, datacenter)
		}
		d.signal.Notify()
	}
}

// unadoptedJobs returns the jobs that a datacenter's manager still has to adopt. Called under the lock.
func (t *term) unadoptedJobs(datacenter string) (jobs []string) {
	for _, d := range t.order {
		if slices.Contains(d.unadopted, datacenter) {
			jobs = append(jobs, d.ID)
		}
	}
	return jobs
}

func (t *term) heartbeat(_ core.Address, in *protocol.ManagerHeartbeat, r rpc.Responder) {
	var answer *protocol.GateHello
	t.locked(func() {
		if x := t.recordMessage(in.Datacenter, in.Boot, in.Level); x != nil {
			answer = &protocol.GateHello{GateBoot: t.boot, Level: t.inboundLevel(), Incarnation: x.incarnation}
			answer.Adopt = t.unadoptedJobs(in.Datacenter)
			if x.recordCores(in) {
				t.queue.RoomChanged()
			}
			x.arrival = jobclock.Arrival{Stamp: in.Stamp, At: t.env.Now()}
			t.members.publish(x)
			t.members.updateProfile(x, in)
		}
	})
	if answer == nil {
		r.Fail(rpc.Errorf(rpc.NotFound, "datacenter %q has no manager of boot %d", in.Datacenter, in.Boot))
		return
	}
	answer.Stops = t.unstoredStops() // cancellations that managers must keep, because the ledger is failing
	answer.Pulse = jobclock.Pulse{Source: t.boot + answer.Incarnation, At: t.env.Now()}
	r.Reply(answer)
}

// recordMessage records that a manager is alive, and its backpressure level. It returns nil if the sender has to
// register. Called under the lock.
func (t *term) recordMessage(datacenter string, boot uint64, level backpressure.Level) *manager {
	now := t.env.Now()
	x, changed := t.members.recordMessage(datacenter, boot, level, now)
	if changed {
		t.refreshLevels(now)
		t.upkeep.Notify() // the level's expiry time has changed, too
	}
	return x
}

// inboundLevel returns the backpressure level that the gate reports to its managers: the level of its fullest queue, or
// of the memory that all queues share. Called under the lock.
func (t *term) inboundLevel() backpressure.Level {
	fill := t.budgets.entries.fill()
	for _, d := range t.order {
		fill = max(fill, float64(d.entries.Len())/float64(d.entries.Bound()))
	}
	return t.inbound.Read(fill)
}
