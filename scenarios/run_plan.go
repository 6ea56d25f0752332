package scenarios

import (
	"cmp"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/harness"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim/check"
)

// runPlan is the randomly drawn plan of one simulated `windtunnel run`: the cluster, the job, its target, the faults,
// and the user's actions.
type runPlan struct {
	has    map[feature]bool
	shape  topo.Shape
	oneWay time.Duration // the latency between a manager and any other server
	idle   time.Duration // how long the cluster runs before the job is submitted
	clocks []wrongClock  // the clocks that are wrong from the start
	// hasLongDelays leaves workers the World's longest delay of a task, which they rightly report as a stall.
	hasLongDelays bool

	file    *generate.JobFile
	target  *harness.Service
	otherAt time.Duration // when a second job is submitted, after the user's job; may be negative

	// nearLimit is the limit, if any, that is close to the duration of the first fault. A limit is a configured
	// duration, such as a timeout, that an outage can exceed.
	nearLimit limit
	limits    []limit // the limits that are in force

	anchor  anchor // the moment from which the times of faults and actions count
	faults  []fault
	actions []plannedAction
}

// feature is a property of a cluster, a job or a user that a plan may have.
type feature string

const (
	twoDatacenters feature = "two datacenters"
	oneWorkerEach  feature = "one worker in each datacenter"
	spareCores     feature = "spare cores"
	standby        feature = "a standby manager"
	standbyGates   feature = "several gates"
	noLedger       feature = "a gate without a ledger"
	certificates   feature = "certificates"
	distance       feature = "long round trips"
	idleTime       feature = "idle time"
	wrongClocks    feature = "wrong clocks"
	sequel         feature = "a dependent workflow"
	twin           feature = "parallel workflows"
	largeData      feature = "large data"
	otherJob       feature = "another job"
	blockedOutput  feature = "blocked output" // each message that the command prints blocks it for 20 s
	// Only in a job file with arbitrary keys; see generate.JobFile.DrawOtherKeys.
	firstLogin feature = "a workflow that logs in"
)

func features() []feature {
	return []feature{
		twoDatacenters, oneWorkerEach, spareCores, standby, standbyGates, noLedger, certificates, distance, idleTime,
		wrongClocks, sequel, twin, largeData, otherJob, blockedOutput,
	}
}

// target is how the system under load behaves, together with the thresholds that are about this behavior.
type target string

const (
	usualTarget target = "a usual target"
	coldStart   target = "a cold start"                    // its last requests time out after the warm-up has ended
	deadStep    target = "a step that stops being reached" // from some time on, all logins fail
	strictDelay target = "a strict limit on generator delay"
	troubled    target = "a target that fails quickly"
	overloaded  target = "a target with a queue"
	fewInFlight target = "a target that is too slow for the workers"
	stateful    target = "a target with sessions and polls"
)

// anchor is a moment of the user's job from which the times of faults and actions count.
type anchor string

const (
	atLoad       anchor = "the start of the load"
	atOpening    anchor = "the opening of the first attempt"
	atSubmission anchor = "the response to the submission"
)

// wrongClock is a node whose wall clock is ahead of the true time.
type wrongClock struct {
	node string
	by   time.Duration
}

// planner draws a plan.
type planner struct {
	*runPlan
	run    *check.Run
	preset preset // the values and probabilities from which the plan is drawn
}

func drawPlan(run *check.Run, from preset) *runPlan {
	p := planner{&runPlan{has: map[feature]bool{}, anchor: cmp.Or(from.anchor, atLoad)}, run, from}
	for _, f := range features() {
		odds, isSet := from.odds[f]
		switch {
		case isSet:
		case f == twoDatacenters:
			odds = 3
		default:
			odds = usualOdds
		}
		p.has[f] = p.oneIn(string(f), odds)
	}
	if len(from.near) > 0 {
		p.nearLimit = check.Draw(run, "faults approach", from.near...)
	}
	p.drawCluster()
	p.drawJob()
	p.drawLimits()
	p.drawFaults()
	p.drawActions()
	return p.runPlan
}

// oneIn is true in one run of n, and in no run if n is 0.
func (p planner) oneIn(name string, n int) bool {
	if n <= 1 {
		return n == 1
	}
	return check.Draw(p.run, name, append(make([]bool, n-1), true)...)
}

// drawOr draws from the values of a preset, or else from the defaults.
func drawOr[T any](p planner, name string, values []T, defaults ...T) T {
	if len(values) == 0 {
		values = defaults
	}
	return check.Draw(p.run, name, values...)
}

func (p planner) drawCluster() {
	const ms = time.Millisecond
	has, count := p.has, func(f feature, with, without int) int {
		if p.has[f] {
			return with
		}
		return without
	}
	has[noLedger] = has[noLedger] && !has[standbyGates]
	has[spareCores] = has[spareCores] || has[twin]
	// An outage of a single worker needs another worker in the same datacenter.
	has[oneWorkerEach] = has[oneWorkerEach] && p.nearLimit.countedOutages != oneWorker
	p.shape = topo.Shape{
		Datacenters: count(twoDatacenters, 2, 1), Workers: count(oneWorkerEach, 1, 2), Standbys: count(standby, 1, 0),
		Cores: uint32(count(spareCores, 2, 1)), Disk: !has[noLedger] && !has[standbyGates],
		Certificates: has[certificates],
	}
	if has[standbyGates] {
		p.shape.Gates = check.Draw(p.run, "gates", 2, 3)
	}
	p.oneWay, p.hasLongDelays = ms, check.Draw(p.run, "tasks of workers have long delays", true, false, false, false)
	if has[distance] {
		p.oneWay = check.Draw(p.run, "the round trip", 60*ms, 300*ms) / 2
	}
	if has[idleTime] {
		p.idle = seconds(check.Draw(p.run, "the cluster is idle for", 6., 12, 40))
	}
	if has[wrongClocks] {
		for n := range check.Draw(p.run, "the number of wrong clocks", 1, 1, 2, 3) {
			p.clocks = append(p.clocks, p.drawClock("wrong clock "+oneBased(n)))
		}
	}
}

// drawClock draws a node of any role, and an error of its clock.
func (p planner) drawClock(label string) wrongClock {
	const day = 24 * time.Hour
	gates := p.shape.GateNames()
	return wrongClock{
		node: check.Draw(p.run, label+" is that of", topo.Worker(0, 0), gates[0], topo.Manager(0),
			topo.Worker(0, p.shape.Workers-1), topo.Client(0), gates[len(gates)-1]),
		by: check.Draw(p.run, label+" is ahead by", 8*time.Second, -8*time.Second, 400*time.Millisecond,
			10*time.Minute, -10*time.Minute, 100*day, -100*day),
	}
}

// drawJob draws the job file and its target.
func (p planner) drawJob() {
	const second, ms = time.Second, time.Millisecond
	var datacenters []string
	for dc := range p.shape.Datacenters {
		datacenters = append(datacenters, topo.Datacenter(dc))
	}
	duration := seconds(check.Draw(p.run, "the load lasts", p.preset.durations...))
	f := generate.NewJobFile(p.run, datacenters, p.shape.Workers, duration)
	kind := drawOr(p, "the target", p.preset.targets, usualTarget)
	f.HasSequel, f.HasTwin, f.HasLogic = p.has[sequel], p.has[twin], kind == stateful
	p.file, p.target = f, &harness.Service{Latency: 10 * ms, StallsOnly: topo.Worker(0, 0)}
	// One run in wideOdds has a job file with arbitrary keys and thresholds.
	if p.oneIn("the job file has any keys", p.preset.wideOdds) {
		f.HasLogin = p.oneIn(string(firstLogin), cmp.Or(p.preset.odds[firstLogin], usualOdds))
		f.DrawOtherKeys(p.run, p.preset.models, !p.has[largeData])
		p.target.Latency = check.Draw(p.run, "responses take", 10*ms, 300*ms)
		if f.Model == generate.BusyUsers {
			p.target.Latency = 300 * ms
		}
		if f.HasTwin && !f.HasSequel && !f.IsShared && f.Model == generate.ConstantRate {
			f.TwinWaits = seconds(drawOr(p, "the twin begins after", p.preset.twinWaits, 0))
		}
	}
	stall := check.Draw(p.run, "the target stalls", load.Stall{}, load.Stall{For: 1500 * ms},
		load.Stall{From: 5 * second, For: 2 * second}, load.Stall{From: duration - 4*second, For: 2 * second})
	if p.preset.wideOdds == 1 && p.oneIn("the target does not stall", 2) {
		stall = load.Stall{}
	}
	p.has[feature(kind)] = true
	switch kind {
	case coldStart:
		if check.Draw(p.run, "an error aborts the job", false, true) {
			f.Thresholds = []generate.Threshold{{Figure: generate.Named("errors"), Limit: 1, Aborts: true}}
			f.WarmUp, f.Window = 2*second, second/4
		}
		stall, p.target.StallsOnly = load.Stall{For: max(f.WarmUp-600*ms, 0), Drops: true}, ""
	case deadStep:
		t := check.Draw(p.run, "the threshold of the last step",
			generate.Threshold{Figure: generate.Named("p95"), Limit: 500},
			generate.Threshold{Figure: generate.Named("errors"), Limit: 1},
			generate.Threshold{Figure: generate.Named("requests"), Limit: 5})
		t.Step, f.Steps = "pay", []load.Step{{Name: "enter"}, {Name: "pay"}}
		f.Thresholds, p.has[largeData] = []generate.Threshold{t}, false
		stall = load.Stall{From: check.Draw(p.run, "logins fail after", 1500*ms, 7*second), For: time.Hour, Drops: true}
		p.target.StallsOnly = ""
	case strictDelay:
		f.MaxDelay, f.Thresholds = 480*ms, []generate.Threshold{{Figure: generate.Named("max"), Limit: 500}}
		stall = load.Stall{}
	case troubled:
		p.drawTrouble()
	case overloaded:
		p.target.Interval = seconds(check.Draw(p.run, "the load factor", 1.5, 0.8) / float64(f.Rate))
	case fewInFlight:
		p.target.Latency = 700 * ms
	case stateful:
		p.drawState()
	case usualTarget:
	}
	p.target.Stalls = []load.Stall{stall}
	if p.has[otherJob] {
		p.otherAt = seconds(check.Draw(p.run, "the other job comes after", 1., 1, -1, 5))
	}
}

// drawTrouble draws which requests the target fails quickly, and when.
func (p planner) drawTrouble() {
	t := check.Draw(p.run, "the trouble is of", harness.Trouble{}, harness.Trouble{}, harness.Trouble{Step: "enter"},
		harness.Trouble{Step: "browse"}, harness.Trouble{OfOneUser: true}, harness.Trouble{Workflow: "sequel"},
		harness.Trouble{Workflow: "twin"})
	t.Kind = check.Draw(p.run, "the troubled target", harness.FailsFast, harness.Refuses, harness.Crashes)
	if f := p.file; len(f.Steps) == 0 && !f.HasLogin && !f.Model.IsClosed() && p.oneIn("workers lack sockets", 3) {
		t.Kind = harness.NoSockets
	}
	t.From = seconds(check.Draw(p.run, "the trouble begins after", 0, 0, 2.1, float64(p.file.Duration.Seconds()*0.6)))
	t.For = check.Draw(p.run, "the trouble lasts", time.Hour, 2*time.Second)
	p.target.Trouble = t
}

// drawState draws when the target ends sessions and has what users poll for, and how often the rare step fails.
func (p planner) drawState() {
	p.target.NotReady = check.Draw(p.run, "polls that come too early", 2, 2, 0, 1, 3)
	p.target.SessionUses = check.Draw(p.run, "the uses of a session", 10, 10, 0, 1)
	if len(p.file.Steps) > 3 && p.oneIn("the rare step fails", 2) {
		p.target.Trouble = harness.Trouble{
			Kind: harness.FailsFast, For: time.Hour, Step: "review", Max: check.Draw(p.run, "so often", 1, 2, 0),
		}
	}
}

// mayFailLogin reports whether the target may fail the workflow "login", so that no other workflow can start.
func (p *runPlan) mayFailLogin() bool {
	isStalled := slices.ContainsFunc(p.target.Stalls, func(s load.Stall) bool { return s.From == 0 && s.For > 0 })
	return p.file.HasLogin && (isStalled || p.has[feature(troubled)] || p.has[feature(overloaded)])
}

// drawLimits lists the limits in force. If the first fault lasts about as long as a limit (nearLimit), the job also
// gets a low rate, so that the run is cheap.
func (p planner) drawLimits() {
	f := p.file
	if p.nearLimit.fields == "" { // nearLimit names no setting, so the plan has no such limit
		p.limits = defaultLimits(f.Window)
	} else {
		f.Rate, f.Window = check.Draw(p.run, "the rate", 2, 5), seconds(check.Draw(p.run, "windows", 1, 1, 1, 0.25))
		if p.nearLimit.fields == "job.Stuck" {
			f.Window = time.Second / 4 // At the backpressure level BATCH, only every fourth window shows progress.
		}
		p.target.Latency = check.Draw(p.run, "latency", p.target.Latency, time.Second/3)
		p.limits = append(slices.DeleteFunc(limits(), func(l limit) bool { return l.set != nil }), p.nearLimit)
		if p.nearLimit.fields != maximumAge().fields &&
			check.Draw(p.run, "the maximum age is the default", true, false) {
			p.limits = append(p.limits, maximumAge())
		}
	}
	p.nearLimit = p.nearLimit.adjustedTo(p.shape)
	for i := range p.limits {
		p.limits[i] = p.limits[i].adjustedTo(p.shape)
	}
}
