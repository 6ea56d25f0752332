package scenarios

import (
	"context"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/core"
	"github.com/windtunnel/windtunnel/core/client"
	"github.com/windtunnel/windtunnel/core/fact"
	"github.com/windtunnel/windtunnel/core/gate"
	"github.com/windtunnel/windtunnel/core/ledger/memory"
	"github.com/windtunnel/windtunnel/core/manager"
	"github.com/windtunnel/windtunnel/core/protocol"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/core/worker"
	"github.com/windtunnel/windtunnel/internal/loadtest/criteria"
	"github.com/windtunnel/windtunnel/internal/loadtest/follow"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
)

// userRun executes a runPlan: it plays a user who runs one `windtunnel run`, and injects the plan's faults.
type userRun struct {
	stage    *Stage
	plan     *runPlan
	settings *settings
	history  history
	expected invariant.Expected // derived again whenever history grows

	job, otherJob       string
	client, otherClient *client.Client
	exitCode            int
	interrupt           context.CancelFunc
	anchored            *core.Latch     // opens at the anchor: the moment from which faults and actions are timed
	anchorJobs          map[string]bool // the jobs that have reached their anchor
	waitOf              map[string]int  // by job: its index in history.waits
	openedAt            map[stats.Stream]time.Duration
	acted               []plannedAction // the user's actions so far, with the World's times
	entries             int             // the number of entries that the gate has applied

	fill       [2]float64 // by datacenter: the load, 0 to 1, of an external resource that adds to backpressure
	partitions int        // the number of partitions that have not ended
}

// prepareRun gives the cluster the shape and the settings of a plan.
func (s *Stage) prepareRun(p *runPlan) {
	set := p.settings()
	set.gate.PushInterval = s.audit.Gate.PushInterval // keep the stage's interval, which may be longer to save CPU time
	u := &userRun{
		stage: s, plan: p, settings: set, history: p.newHistory(),
		anchorJobs: map[string]bool{}, waitOf: map[string]int{}, openedAt: map[stats.Stream]time.Duration{},
	}
	s.user, s.Shape = u, Shape{
		Datacenters: p.shape.Datacenters, Workers: p.shape.Workers, Standbys: p.shape.Standbys, Gates: p.shape.Gates,
		Clients: 1, Cores: p.shape.Cores, Certificates: p.shape.Certificates,
		Gate:   func(c *gate.Config) { *c = set.gate },
		Client: func(c *client.Config) { c.CancelUnattended = set.client.CancelUnattended },
		Manager: func(_ *Stage, dc int, c *manager.Config) {
			c.Retention, c.ExtraFill = set.gate.Retention, func() float64 { return u.fill[dc] }
		},
		Worker: func(_ *Stage, c *worker.Config) {
			c.Resend, c.Retention, c.Buffer = set.worker.Resend, set.worker.Retention, set.worker.Buffer
			c.Heartbeat -= c.Heartbeat / 7 // so that it drifts against the manager's heartbeat
			if p.has[feature(fewInFlight)] {
				c.MaxInFlight = 2
			}
		},
	}
	if p.shape.Disk {
		s.Shape.Disk = &memory.Faults{Latency: 20 * time.Millisecond}
	}
	s.audit.Unattended = true
	u.updateExpected()
	s.watch(u.observe)
}

// playUser is the body of a scenario that has called prepareRun.
func playUser(s *Stage) {
	u := s.user
	u.setUpNetwork()
	s.Client(0, u.play)
	if u.plan.has[otherJob] {
		s.Client(1, u.playOtherJob)
	}
	for _, c := range u.plan.clocks {
		s.World.Node(c.node).JumpWall(c.by)
	}
	for _, node := range s.World.Nodes() {
		if topo.IsWorker(node.Name()) && !u.plan.hasLongDelays {
			node.SetStalls(sim.StallWeights{9400, 300, 200, 100})
		}
	}
}

func (u *userRun) observe(o sim.Observation) {
	switch f := o.Event.(type) {
	case fact.Applied:
		u.entries++
	case fact.Planned:
		u.waitOf[f.Job] = len(u.history.waits)
		u.history.waits = append(u.history.waits, invariant.Period{From: o.At, Until: o.At + time.Hour})
	case fact.Opened:
		u.openedAt[f.Stream] = o.At
		u.reachAnchor(atOpening, f.Stream.Job)
	case fact.LoadAccepted:
		wait := &u.history.waits[u.waitOf[f.Stream.Job]]
		wait.Until = min(wait.Until, o.At) // From now on, a worker has the job's time.
		if f.Stream.Attempt == 1 {
			start := invariant.Period{From: u.openedAt[f.Stream], Until: o.At}
			u.history.starts = append(u.history.starts, start)
			u.updateExpected()
		}
		u.reachAnchor(atLoad, f.Stream.Job)
	case fact.Leads: // A standby cannot take over while the ledger fails, so the workers are left without a manager.
		for _, down := range u.history.outages {
			isDown := down.class == ledgerFaults && o.At < down.Until
			if isDown && f.Term == 0 && o.Node == topo.ManagerOf(f.Datacenter) {
				down.From, down.class, down.interrupts = o.At, drops, workerLink
				u.history.outages = append(u.history.outages, down)
				u.updateExpected()
			}
		}
	case fact.StartBegan:
		u.history.dispatched(o.At)
		u.updateExpected()
	}
}

// reachAnchor notes that a job has reached a moment. If it is the user's job and the plan's anchor, the timers of the
// faults and actions start.
func (u *userRun) reachAnchor(moment anchor, job string) {
	if moment != u.plan.anchor || u.anchorJobs[job] {
		return
	}
	u.anchorJobs[job] = true
	if job == u.job {
		u.stage.World.After(0, string(moment), func() {
			u.stage.Host.Workload(topo.Client(0), "anchor", func(core.Env) { u.anchored.Open() })
		})
	}
}

// updateExpected updates what the invariants require. An outage is recorded with its end when it begins, so the
// requirements in mid-run are never stricter than the requirements at the end of the run.
func (u *userRun) updateExpected() {
	u.expected = u.history.expected()
	u.stage.audit.Mild = !u.expected.Holes && !u.plan.mayFailLogin()
	u.stage.audit.LateChange = u.expected.LateChange
}

func (u *userRun) recordOutage(o interval) {
	u.history.outages = append(u.history.outages, o)
	u.stage.audit.Disturbed = max(u.stage.audit.Disturbed, o.Until) // until then, nodes are unreachable on purpose
	u.updateExpected()
}

// awaitSubmission waits until the time at which the user submits the job, plus after. The wait grows with the network's
// latency, because the nodes then take longer to register.
func (u *userRun) awaitSubmission(env core.Env, after time.Duration) {
	u.stage.sleep(env, u.plan.idle+20*u.plan.oneWay+max(-u.plan.otherAt, 0)+after)
}

// spec returns the job of the plan's job file, and the criteria by which its result is judged.
func (u *userRun) spec() (protocol.JobSpec, criteria.Criteria) {
	spec, thresholds := u.plan.file.Job()
	limited := &u.settings.job
	spec.Windows = u.settings.gate.Windows
	spec.ResultWait, spec.Stuck, spec.QueueWait = limited.ResultWait, limited.Stuck, limited.QueueWait
	if u.plan.has[largeData] {
		spec.Workflows[0] = generate.WithLargeData(u.stage.Run, spec.Workflows[0])[0]
	}
	judged := criteria.Of(spec, thresholds)
	judged.AddTo(&spec)
	return spec, judged
}

// play does what `windtunnel run` does.
func (u *userRun) play(env core.Env, c *client.Client) {
	u.awaitSubmission(env, 0)
	spec, judged := u.spec()
	submitted, err := u.stage.audit.Register(env, c, spec)
	if err != nil {
		u.stage.Run.Fatalf("not submitted: %v", err)
	}
	u.job, u.client, u.anchored = submitted.Job, c, core.NewLatch(env)
	interrupted, interrupt := env.WithCancel(env.Context())
	defer interrupt()
	u.interrupt = interrupt
	followed, err := follow.Start(env, auditedGate{u, c}, follow.Config{
		Criteria: judged, Owned: true, Settle: 3 * time.Second, Interrupt: interrupted, StopNow: env.Context(),
		Open: func(begin func(*client.Session)) *client.Session { return c.FollowWith(submitted, begin) },
		Say: func(format string, args ...any) {
			if u.plan.has[blockedOutput] {
				u.stage.sleep(env, 20*time.Second)
			}
			env.Log().Info(fmt.Sprintf(format, args...))
		},
		Describe: func(err error) error { return err },
	}, func(j *follow.Job) error {
		u.stage.audit.Witness(c, j.Session, spec) // lets the invariants observe what the session receives
		return nil
	})
	if err != nil {
		u.stage.Run.Fatalf("not followed: %v", err)
	}
	running, exit := env.WithCancel(env.Context())
	steps := u.startSteps(running, env)
	end, err := followed.Wait(func() {})
	u.history.gaveUp = err != nil || !end.Result.State.Terminal()
	u.updateExpected()
	exit()
	if !u.history.gaveUp {
		u.stage.sleep(env, time.Second/2) // lets the session's callbacks run
	}
	followed.Session.Close()
	switch {
	case err == nil:
		u.stage.audit.Exited(u.plan.file, u.job, &end, &u.expected)
		u.exitCode = end.ExitCode()
		u.recordEndCoverage(&end)
	case !u.expected.MayLose:
		u.stage.Run.Fatalf("nothing is known of job %s, and no outage has exceeded a limit: %v", u.job, err)
	}
	_ = steps.Wait()
	for !u.stage.audit.Ended(u.job) && u.stage.World.Now() < u.stage.audit.Disturbed+maxJobWait {
		u.stage.sleep(env, time.Second)
	}
	u.recordPairCoverage()
	if u.plan.shape.Durable() && check.Draw(u.stage.Run, "the gate restarts at the end", false, false, true) {
		u.stage.restartGateAndAsk(env, c, u.job)
	}
}

// startSteps starts a task for each fault and each action. A task does nothing if running ends before its time.
func (u *userRun) startSteps(running context.Context, env core.Env) *core.Group {
	steps := core.NewGroup(env, env.Context())
	// The job may have passed its anchor before the response to its submission has arrived.
	if u.plan.anchor == atSubmission || u.anchorJobs[u.job] {
		u.anchored.Open()
	}
	start := func(name string, at time.Duration, step func()) {
		steps.Go(name, func(context.Context) error {
			if u.anchored.Wait(running, core.Forever) == nil && env.Sleep(running, at) == nil {
				step()
			}
			return nil
		})
	}
	for n, f := range u.plan.faults {
		start("fault/"+oneBased(n), f.at, func() { u.inject(env, f) })
	}
	for n, a := range u.plan.actions {
		start("action/"+oneBased(n), a.at, func() { u.act(env, a) })
	}
	return steps
}

// playOtherJob acts as another user, who runs a short job against the same target.
func (u *userRun) playOtherJob(env core.Env, c *client.Client) {
	u.awaitSubmission(env, u.plan.otherAt)
	f := u.plan.file
	spec, _ := (&generate.JobFile{
		Rate: f.Rate, Duration: 4 * time.Second, Window: f.Window, Datacenters: f.Datacenters, Cores: f.Cores,
	}).Job()
	spec.Name, spec.ShareTarget = "other", u.plan.has[spareCores]
	session, err := u.stage.submit(env, c, spec)
	for ; err != nil; session, err = u.stage.submit(env, c, spec) {
		if u.stage.World.Now() > u.stage.audit.Disturbed+maxJobWait {
			u.stage.Run.Fatalf("the other job is not submitted %v after the last fault: %v", maxJobWait, err)
		}
		u.stage.sleep(env, 3*time.Second)
	}
	u.otherJob, u.otherClient = session.Job(), c
	u.stage.await(env, session, seconds(wide))
}
