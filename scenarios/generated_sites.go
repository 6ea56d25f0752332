package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/model"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// These scenarios have no scripted race. For a short time in each run, the burst, the simulator delays and refuses
// calls at any call site ("site") of any role. While a call is delayed, it lets the cluster change, for example by a
// crash. The time without faults afterwards shows what has gone wrong.

const (
	siteDelay  = 1200 * time.Millisecond // the longest delay; longer than the timeout of a call and its retry
	siteWindow = 2500 * time.Millisecond // the length of a burst
	// maxChanges bounds the changes of the cluster that a run causes, so that the cluster comes to rest.
	maxChanges = 4
)

func generatedSites() *Scenario {
	return &Scenario{
		// InWorld restricts the scenario to the simulator, and Usual makes rare branches seldom. With watchesValues,
		// some runs check that published values do not change.
		ID: "generated-sites", InWorld: true, Usual: true, watchesValues: true,
		Line: "any call is refused, or delayed until a leader, a connection or the job has changed: " +
			"that only costs time, and the cluster is as new afterwards",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1},
		Invariants: []string{invariant.Reference, invariant.StoredFirst, invariant.SameDeadline},
		Sometimes:  []string{model.Interrupted, "a manager adopted attempts", "a change was confirmed", wasAsNew},
		Vary: func(s *Stage) {
			const ms = time.Millisecond
			b := s.newBurst(check.Draw(s.Run, "gates", gateWithDisk, gateWithDisk, gateWithDisk, gateWithDisk,
				gateWithDisk, gateWithDisk, gateWithDisk, replicatedGates), 20*time.Second)
			s.Shape.Workers = check.Draw(s.Run, "workers at sites", 1, 1, 2)
			s.Shape.Standbys = check.Draw(s.Run, "standbys", 0, 0, 1)
			s.generated.slowReaders = check.Draw(s.Run, "callbacks are slow", false, false, false, true)
			switch check.Draw(s.Run, "faults come at", "the start", "the start", "the end", "a change", "a change",
				"a change") {
			case "the start":
				b.begin(500*ms, 0, "")
			case "the end":
				s.generated.durations = []time.Duration{time.Second}
				b.begin(1450*ms, 0, "")
			default:
				s.generated.durations = []time.Duration{9 * time.Second, 9 * time.Second, 2 * time.Second}
				b.begin(check.Draw(s.Run, "the change comes at", 1200*ms, 1200*ms, 540*ms), 0,
					check.Draw(s.Run, "the change",
						managerRestart, managerRestart, managerRestart, stopManager, gateRestart,
						userCancels, userChanges, userSubmits))
			}
		},
	}
}

func generatedSitesRecovery() *Scenario {
	return &Scenario{
		ID: "generated-sites-recovery", InWorld: true, Usual: true, watchesValues: true,
		Line:       "any call is refused or overtaken while a worker is given up, returns or is replaced",
		Shape:      Shape{Datacenters: 1, Workers: 2, Clients: 1},
		Invariants: []string{invariant.Reference, invariant.Conservation, invariant.NoStrayLoad},
		Sometimes:  []string{model.WorkersFailed, "a successor was opened", wasAsNew},
		Vary: func(s *Stage) {
			const ms, silence = time.Millisecond, 6 * time.Second // the burst alone must not cut a worker off
			b := s.newBurst(check.Draw(s.Run, "gates", gateWithDisk, gateWithDisk, replicatedGates), silence)
			s.Shape.Datacenters, s.Shape.Workers = 1, 2
			s.generated.durations = []time.Duration{12 * time.Second, 12 * time.Second, 2 * time.Second}
			s.Shape.Worker = chainWorker(s.Shape.Worker, func(_ *Stage, c *worker.Config) { c.StopWithin = 2000 * ms })
			b.changes = append(b.changes, change{workerRestart, momentOf[fact.WorkerHealth]("a worker restarts")},
				change{stopWorker, momentOf[fact.Leaving]("a worker leaves")})
			kind := check.Draw(s.Run, "the change", workerRestart, stopWorker, isolateWorker, isolateWorker, "")
			switch {
			case check.Draw(s.Run, "the load is about to end", false, false, true):
				s.generated.durations, s.Shape.Script.Latency = []time.Duration{time.Second}, 0
				b.begin(1450*ms, 0, check.Draw(s.Run, "the change at the end", "", stopWorker, gateRestart, rejectAll))
				b.stage.World.After(s.generated.submitDelay+1650*ms, "the last entries", func() { b.cause(kind, "") })
			case kind == "":
				b.begin(500*ms, 0, kind)
			case kind == stopWorker:
				b.begin(time.Second, check.Draw(s.Run, "faults come after", 900*ms, 0), kind)
			default:
				b.begin(time.Second, check.Draw(s.Run, "faults come after", silence-300*ms, silence-300*ms, 0), kind)
			}
		},
	}
}

// change is a fault that changes the cluster, and the kind of fact that shows that the cluster has reacted to the
// fault.
type change struct {
	kind  faultName
	shown moment
}

// burst is the time of a run in which faults are injected at call sites.
type burst struct {
	*aimer  // injects the changes
	changes []change
	silence time.Duration // how long workers run load without a response from a manager
	until   time.Duration // when the burst ends
}

// newBurst draws a small cluster, and returns the burst for it.
func (s *Stage) newBurst(gates string, silence time.Duration) *burst {
	g := s.generateRecovering(gates, 500*time.Millisecond, silence)
	s.Shape.Datacenters, s.Shape.Clients = check.Draw(s.Run, "datacenters at sites", 1, 1, 1, 2), 1
	g.durations = []time.Duration{8 * time.Second, 8 * time.Second, time.Second}
	g.extraPause, g.jobCounts = time.Second, []int{1}
	if check.Draw(s.Run, "clients may do anything", true, true, true, false) {
		s.Shape.Certificates, g.policy = false, nil
		s.Shape.Gate = chainGate(s.Shape.Gate, func(c *gate.Config) { c.ClientJobs, c.ClientRate = 0, 0 })
	}
	if check.Draw(s.Run, "jobs compete", false, false, true) {
		s.Shape.Cores, g.restrictJobs = 1, (*generate.Jobs).Compete
	}
	if check.Draw(s.Run, "the target is slow", false, false, true) {
		s.Shape.Script.Latency = 800 * time.Millisecond
	}
	tries := check.Draw(s.Run, "tries of a push", 3, 1)
	s.Shape.Gate = chainGate(s.Shape.Gate, func(c *gate.Config) { c.PushTries = tries })
	g.slowBegin = check.Draw(s.Run, "subscriptions are added after", 0, 0, 0, 50*time.Millisecond)
	s.setRetention(asNewRetention)
	s.expectAsNew()
	return &burst{aimer: &aimer{stage: s}, silence: silence, changes: check.Swarm(s.Run, "changes",
		change{managerRestart, momentOf[fact.Leads]("the manager is replaced")},
		change{gateRestart, momentOf[fact.Restored]("the gate is replaced")},
		change{userCancels, momentOf[fact.EndReached]("the job is cancelled")},
		change{userChanges, momentOf[fact.PlanChanged]("the plan is changed")},
		change{userSubmits, momentOf[fact.Planned]("another job is accepted")},
		check.Draw(s.Run, "the other change", change{cutLink, momentOf[fact.Heartbeat]("a connection is replaced")},
			change{rejectAll, momentOf[fact.Level]("the level changes")}),
	)}
}

func (c change) String() string { return c.shown.name }

// begin causes the change first at the time at, unless first is empty. The faults at sites begin at at+after.
func (b *burst) begin(at, after time.Duration, first faultName) {
	at += b.stage.generated.submitDelay
	b.until = at + after + siteWindow
	b.stage.generated.activeActions++
	b.stage.World.After(b.until, "calm", func() { b.stage.generated.activeActions-- })
	if b.stage.Shape.Disk != nil && check.Draw(b.stage.Run, "the disk is slow", false, false, false, true) {
		b.stage.World.After(at+after, "slow disk", b.slowDisk)
	}
	b.stage.World.After(at, "the first change", func() { b.cause(first, "") })
	faults := sim.SiteFaults{
		StartAfter: at + after, Until: b.until, MaxDelay: siteDelay,
		OneIn: check.Draw(b.stage.Run, "sites for each fault", 24, 12, 36),
		// The scripted engines get no faults, because they stand for the target. The ledger and the election get none
		// either: if a lease expired, invariants would attribute the facts of a gate's delayed task to its next term.
		Except: []string{"/scenarios", "/core/load", "memory.(*Server)", "memory.(*remote)", "(*election)"},
		// NeverFull lists the functions whose mailboxes cannot be full in production, so their puts are never refused.
		NeverFull: []string{"(*Manager).flush", "(*Worker).report", "(*term).restoreJob"},
		Injected: func(string) {
			// aimer.beginFault records that a fault begins, and returns the function that records its end.
			b.stage.World.After(siteDelay, "site", b.aimer.beginFault(""))
		},
	}
	var waiting []func(core.Event) bool
	b.stage.watch(func(o sim.Observation) {
		waiting = slices.DeleteFunc(waiting, func(ends func(core.Event) bool) bool { return ends(o.Event) })
	})
	for _, c := range b.changes {
		begin := func(node string, happened func()) {
			waiting = append(waiting, func(e core.Event) bool {
				shows := c.shown.matches(e)
				if shows {
					happened()
				}
				return shows
			})
			b.cause(c.kind, node)
		}
		faults.Changes = append(faults.Changes, sim.Change{Name: c.shown.name, Begin: begin})
	}
	if err := b.stage.World.InjectAtSites(faults); err != nil {
		b.stage.Run.Fatalf("%v", err)
	}
}

// slowDisk has each write of the gate take up to siteDelay, during the burst.
func (b *burst) slowDisk() {
	b.stage.World.TraceFault("the gate's disk is slow for " + siteWindow.String())
	b.stage.audit.Disk.Faults.Latency = siteDelay
	b.stage.World.After(siteWindow, "fast disk", func() {
		b.stage.audit.Disk.Faults.Latency = b.stage.Shape.Disk.Latency
	})
	b.stage.World.After(siteWindow+siteDelay, "written", b.aimer.beginFault(""))
}

// cause injects a change of the cluster, a fault of the given kind. The node decides which worker the fault affects;
// see workerNear.
func (b *burst) cause(kind faultName, node string) {
	if b.nextFault == maxChanges || kind == "" {
		return
	}
	isOfClient := kind == userCancels || kind == userChanges || kind == userSubmits
	if isOfClient && len(b.stage.generated.knownJobs) == 0 && b.stage.World.Now() < b.until {
		b.stage.World.After(20*time.Millisecond, "no job yet", func() { b.cause(kind, node) })
		return
	}
	f := aimedFault{kind: kind}
	switch kind {
	case isolateWorker:
		f.lasts = b.silence + check.Draw(b.stage.Run, b.label()+" outlasts the silence by",
			800*time.Millisecond, 200*time.Millisecond)
	case rejectAll:
		f.lasts = time.Second
	default:
	}
	b.inject(f, b.workerNear(sim.Observation{Node: node}))
	b.nextFault++
}
