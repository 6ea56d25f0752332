package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// Most steps of a job take a few milliseconds, which a fault at a random time hardly ever hits. An aimed fault instead
// begins right after a fact, an event that a node has noted in the trace. This file chooses only the moment: faultKinds
// has what each fault does.

// moment is a kind of fact that can trigger a fault.
type moment struct {
	name    string
	matches func(core.Event) bool
}

func (m moment) String() string { return m.name }

func momentOf[F core.Event](name string) moment {
	return moment{name, func(e core.Event) bool {
		_, is := e.(F)
		return is
	}}
}

// firstMoments returns the moments at which the first fault may begin: steps in the life of a job. A moment that is
// listed twice is drawn twice as often.
func firstMoments() []moment {
	return []moment{
		momentOf[fact.Applied]("an entry is applied"), momentOf[fact.Applied]("an entry is applied"),
		momentOf[fact.Accepted]("a job is accepted"), momentOf[fact.StartBegan]("a start begins"),
		momentOf[fact.Assigned]("a worker is chosen"), momentOf[fact.Opened]("an attempt is opened"),
		momentOf[fact.LoadAccepted]("load is accepted"), momentOf[fact.LoadEnded]("load ends"),
		momentOf[fact.LoadEnded]("load ends"), momentOf[fact.ResultIn]("a result arrives"),
		momentOf[fact.Aggregated]("a workflow is decided"), momentOf[fact.PlanChanged]("a plan is changed"),
		momentOf[fact.CancelTaken]("a cancel is taken"), momentOf[fact.StartQueued]("a start waits"),
	}
}

// laterMoments returns the moments for later faults, which also include the steps of the recovery from an earlier
// fault.
func laterMoments() []moment {
	return append(firstMoments(), momentOf[fact.Restored]("a job is restored"),
		momentOf[fact.Adopted]("a job is adopted"), momentOf[fact.Leads]("a manager leads"),
		momentOf[fact.StreamClosed]("an attempt is closed"), momentOf[fact.StreamClosed]("an attempt is closed"),
		momentOf[fact.Assigned]("a worker is chosen"), momentOf[fact.Opened]("an attempt is opened"))
}

// aimedFault is a fault, and for how long it lasts.
type aimedFault struct {
	kind  faultName
	lasts time.Duration
}

// aimer injects faults one after another, each at its moment.
type aimer struct {
	stage     *Stage
	draw      func(label string) aimedFault
	nextFault int    // index of the next fault
	maxFaults int    // number of faults in the run
	next      moment // the moment that triggers the next fault
	skip      int    // how many facts that match a.next are skipped before the fault
	isDue     bool   // facts trigger nothing: a fault is about to begin, or none is prepared

	link           sim.Link        // the link of the last message that a fault has hit; see aimed_messages.go
	method         string          // the method of that message
	delayed        time.Duration   // the delay of that message, or 0 if it is lost
	longDelays     []time.Duration // additional, long message delays, after which a worker may count as lost
	outlivesSender bool            // each message that is hit arrives after its sender has been replaced

	openFaults    int  // faults that have not ended
	unsettled     int  // open faults, plus ended faults after which the cluster is still settling
	mayLoseWorker bool // a fault since the cluster last settled may have taken down a worker
}

// momentWait is how long a fault waits for its moment. After that, the next applied entry triggers the fault.
const momentWait = 5 * time.Second

// aimFaults schedules the aimed faults of a run. Their count is drawn from numbers, and draw draws each fault.
func (s *Stage) aimFaults(draw func(label string) aimedFault, numbers ...int) {
	a := &aimer{stage: s, draw: draw, maxFaults: check.Draw(s.Run, "aimed faults", numbers...), isDue: true}
	begin := a.aimAtMessages
	if !s.generated.aimsAtMessages {
		s.watch(a.observe)
		begin = func() { a.prepare(firstMoments()) }
	}
	s.World.After(s.generated.submitDelay+400*time.Millisecond, "aim", begin) // after all boots
}

func (a *aimer) label() string { return "fault " + oneBased(a.nextFault) }

// prepare draws the moment of the next fault.
func (a *aimer) prepare(moments []moment) {
	if a.nextFault == a.maxFaults {
		return
	}
	a.next = check.Draw(a.stage.Run, a.label()+" comes when", slices.Concat(moments, a.stage.generated.moments)...)
	a.skip, a.isDue = check.Draw(a.stage.Run, a.label()+" skips", 0, 0, 1, 2, 5), false
	prepared := a.nextFault
	a.stage.World.After(momentWait, "aim", func() {
		if a.nextFault == prepared {
			a.next, a.skip = momentOf[fact.Applied](""), 0
		}
	})
}

func (a *aimer) observe(o sim.Observation) {
	if a.isDue || !a.next.matches(o.Event) {
		return
	}
	if a.skip > 0 {
		a.skip--
		return
	}
	a.isDue = true
	worker := a.workerNear(o)
	a.stage.World.After(0, "aim", func() {
		const ms = time.Millisecond
		f := a.draw(a.label())
		delay := check.Draw(a.stage.Run, a.label()+" is delayed by", 0, 0, ms/2, 3*ms/2, 4*ms, 25*ms, 400*ms)
		a.stage.World.After(delay, string(f.kind), func() {
			a.recordCoverage(f, a.next.name)
			a.inject(f, worker)
			a.nextFault++
			a.prepare(laterMoments())
		})
	})
}

// recordCoverage records the kind of a fault and its moment as a coverage state, so that a search favors the scenario
// while it finds new combinations.
func (a *aimer) recordCoverage(f aimedFault, at string) {
	a.stage.Run.Reached(string(f.kind) + " at: " + at)
}

// place identifies a worker by the number of its datacenter, and its number within that datacenter.
type place struct{ dc, worker int }

// workerNear returns the worker that a fact is about. For other facts, it picks a worker by the step number.
func (a *aimer) workerNear(o sim.Observation) place {
	name := o.Node
	switch f := o.Event.(type) {
	case fact.Assigned:
		name = f.Worker
	case fact.Opened:
		name = f.Worker
	}
	var all, managed []place
	for dc := range a.stage.Shape.Datacenters {
		for i := range a.stage.Shape.Workers {
			if topo.Worker(dc, i) == name {
				return place{dc, i}
			}
			all = append(all, place{dc, i})
			if slices.Contains(a.stage.audit.Shape.ManagersOf(topo.Datacenter(dc)), name) {
				managed = append(managed, place{dc, i})
			}
		}
	}
	if len(managed) > 0 {
		all = managed
	}
	return all[o.Step%uint64(len(all))]
}

// inject begins a fault near a worker, unless the scenario has ended and the audit is checking that the cluster still
// works (Settling).
func (a *aimer) inject(f aimedFault, near place) {
	if !a.stage.audit.Settling {
		kind := faultNamed(f.kind)
		kind.inject(a.stage.newInjection(fault{faultKind: kind, lasts: f.lasts, near: near}, a))
	}
}

// beginFault records in the audit that a fault begins. worker names the worker that the fault may take down, or is
// empty. The caller calls healed when the fault is over.
func (a *aimer) beginFault(worker string) (healed func()) {
	a.openFaults, a.unsettled = a.openFaults+1, a.unsettled+1
	a.mayLoseWorker = a.mayLoseWorker || worker != ""
	a.stage.audit.Disturbed = a.stage.World.Now() + time.Hour // nodes may be unreachable until healed resets this time
	a.stage.audit.Model.Disturb(worker)
	return func() {
		a.openFaults--
		if a.openFaults == 0 {
			a.stage.audit.Disturbed = a.stage.World.Now()
		}
		settle := a.stage.audit.SettleTime()
		if a.mayLoseWorker {
			settle += a.stage.audit.LossTime()
		}
		// MaybeAfter is like After, but the run may end before the callback is due.
		a.stage.World.MaybeAfter(settle, "recovered", func() {
			a.unsettled--
			a.mayLoseWorker = a.mayLoseWorker && a.unsettled > 0
		})
	}
}
