package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/windtunnel/windtunnel/core/load"
	"github.com/windtunnel/windtunnel/core/stats"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/simlib/story"
	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/scenarios/internal/topo"
	"github.com/windtunnel/windtunnel/sim"
	"github.com/windtunnel/windtunnel/sim/check"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/simtest"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// faultAt returns a fault of a kind, with its times in seconds.
func faultAt(name faultName, at, lasts float64) fault {
	return fault{faultKind: faultNamed(name), at: seconds(at), lasts: seconds(lasts)}
}

const (
	gateStall   faultName = "a stall between gate and manager"
	workerStall faultName = "a stall between manager and worker"
)

// historyOf returns the history of a job with default limits, which was dispatched at once.
func historyOf(faults ...fault) history {
	p := &runPlan{
		shape: topo.Shape{Datacenters: 1, Workers: 2, Disk: true}, limits: defaultLimits(time.Second),
		file: &generate.JobFile{MaxDelay: 5 * time.Second},
	}
	h := p.newHistory()
	h.dispatched(0)
	for _, f := range faults {
		h.outages = append(h.outages, f.outage(f.at, p.shape))
	}
	return h
}

// Each case names what is down, and for how long. An outage costs nothing, or leaves holes in the time series, or may
// also leave the run without a verdict on its thresholds.
func TestOutagesCostWhatTheManualSays(t *testing.T) {
	const nothing, series, verdict = "nothing", "series", "verdict"
	for name, c := range map[string]struct {
		faults []fault
		costs  string
	}{
		"no fault":                     {nil, nothing},
		"a worker's link for 10 s":     {[]fault{faultAt(workerStall, 5, 10)}, series},
		"a worker's link for longer":   {[]fault{faultAt(workerStall, 5, 10.1)}, verdict},
		"again during the recovery":    {[]fault{faultAt(workerStall, 5, 6), faultAt(workerStall, 12, 4)}, verdict},
		"again after the recovery":     {[]fault{faultAt(workerStall, 5, 10), faultAt(workerStall, 20, 5)}, series},
		"the gate for 25 s":            {[]fault{faultAt(gateRestart, 5, 25)}, nothing},
		"the ledger for longer":        {[]fault{faultAt(ledgerFails, 5, 25.1)}, verdict},
		"a dispatch for 5 s":           {[]fault{faultAt(gateStall, 0, 5)}, nothing},
		"a dispatch for longer":        {[]fault{faultAt(gateStall, 0, 5.1)}, verdict},
		"a manager without a gate":     {[]fault{faultAt(gateRestart, 5, 20), faultAt(managerRestart, 6, 0)}, verdict},
		"a manager as a gate returns":  {[]fault{faultAt(gateRestart, 5, 20), faultAt(managerRestart, 24, 0)}, nothing},
		"a worker restarts at once":    {[]fault{faultAt("the worker restarts", 5, 0)}, verdict},
		"a clock jumps during a stall": {[]fault{faultAt(gateStall, 5, 20), faultAt("a clock jumps", 6, 60)}, nothing},
	} {
		h := historyOf(c.faults...)
		// x says what the invariants tolerate: lost load or measurements (MayLose), and holes in the time series.
		x := h.expected()
		require.Equal(t, c.costs == verdict, x.MayLose, name)
		require.Equal(t, c.costs != nothing, x.Holes, name)
	}
}

// A failing ledger does not delay requests to stop the load; a network stall does.
func TestOnlyTheNetworkDelaysAStop(t *testing.T) {
	h := historyOf(faultAt(ledgerFails, 5, 60))
	require.Empty(t, h.expected().Blocked)

	h = historyOf(faultAt(gateStall, 5, 4))
	require.Equal(t, []invariant.Period{{From: 5 * time.Second, Until: 17 * time.Second}}, h.expected().Blocked)
}

// plannedRun returns a scenario of one `windtunnel run` with a load of duration seconds. Its plan has the default for
// every choice, and is then modified by change. It stores the run in u.
func plannedRun(duration float64, change func(*runPlan), u **userRun) *Scenario {
	sc := (&Scenario{Family: generatedFamily}).drawnFrom(nil)
	sc.Family, sc.Vary = "", func(s *Stage) {
		var p *runPlan
		check.Execute(check.Settings{Chooser: choice.NewReplayer(nil, nil)}, func(r *check.Run) {
			p = drawPlan(r, preset{durations: []float64{duration}})
		})
		p.file.WarmUp = 0
		change(p)
		s.prepareRun(p)
		*u = s.user
	}
	return sc
}

// playPlan returns the outcome of a plannedRun, and the run.
func playPlan(settings check.Settings, duration float64, change func(*runPlan)) (o explore.Outcome, u *userRun) {
	o = check.Execute(settings, plannedRun(duration, change, &u).Play)
	return o, u
}

// mustPlayPlan plays one fixed schedule of a plannedRun. A failure gets a report and a replay file.
func mustPlayPlan(t *testing.T, duration float64, change func(*runPlan)) (exitCode int) {
	t.Helper()
	var u *userRun
	isOK := t.Run("plan", func(t *testing.T) {
		// Run one schedule at most, and pass although the others are not tried.
		simtest.ExhaustWith(t, simtest.ExhaustOptions{Most: 1, Partial: true}, plannedRun(duration, change, &u).Play)
	})
	if !isOK || u == nil { // The test replays the failure of another plan, so this plan has not run.
		t.SkipNow()
	}
	return u.exitCode
}

// A request that is in flight while its worker stalls looks slow, but was sent on time. So only the worker's own
// detection of stalls can keep it from failing the threshold.
func TestAShortStallOfAWorkerIsNotBlamedOnTheTarget(t *testing.T) {
	for _, c := range []struct {
		model        generate.Model
		latency      time.Duration
		stall, limit float64 // seconds, and milliseconds
	}{
		{generate.ConstantRate, 80 * time.Millisecond, 0.2, 190}, {generate.BusyUsers, 80 * time.Millisecond, 0.2, 190},
		{generate.BusyUsers, 20 * time.Millisecond, 0.15, 140},
	} {
		codes := map[int]int{}
		for _, at := range []float64{1, 1.06, 1.12, 1.19} {
			codes[mustPlayPlan(t, 2, func(p *runPlan) {
				f := p.file
				f.Model, f.Window, f.MaxDelay = c.model, stats.DefaultConfig().Size, 100*time.Millisecond
				f.Thresholds = []generate.Threshold{{Figure: generate.Named("max"), Limit: c.limit}}
				p.target.Latency, p.faults = c.latency, []fault{faultAt(workerPause, at, c.stall)}
			})]++
		}
		require.Zero(t, codes[exitcode.Failed], "%+v: %v", c, codes)
		require.NotZero(t, codes[exitcode.Unreliable], "%+v: %v", c, codes)
	}
}

// In these tests, exit code 4 is exitcode.Incomplete: the run has no verdict.
func TestALateStartFailsNoHealthyTarget(t *testing.T) {
	require.Equal(t, 4, mustPlayPlan(t, 60, func(p *runPlan) {
		// The time of the fault counts from the opening of the first attempt.
		p.anchor, p.faults = atOpening, []fault{faultAt(gateStall, 0, 70)}
	}))
}

// A change of the rate during an outage leaves the run without a verdict. The keys are the times of the outage.
func TestAChangeCostsTheVerdictOnlyDuringAnOutage(t *testing.T) {
	for outageAt, exitCode := range map[float64]int{2.9: 4, 6: 0} {
		require.Equal(t, exitCode, mustPlayPlan(t, 8, func(p *runPlan) {
			p.faults = []fault{faultAt(workerStall, outageAt, 6)}
			p.actions = []plannedAction{{what: setsRate, at: 3 * time.Second, factor: 2}}
		}))
	}
}

// The stall of the worker's link ends long before the job does, so the worker applies the change of the plan, although
// late, and its counts add up to the plan.
func TestAChangeThatIsFollowedLateCostsTheVerdict(t *testing.T) {
	for _, change := range []plannedAction{
		{what: setsRate, factor: 2}, {what: setsRate, factor: 0.5}, {what: pausesBriefly, lasts: 12 * time.Second},
	} {
		for outageAt, exitCode := range map[float64]int{2.9: 4, 20: 0} {
			require.Equal(t, exitCode, mustPlayPlan(t, 40, func(p *runPlan) {
				change.at, p.file.AllowsHoles = 3*time.Second, true
				p.faults, p.actions = []fault{faultAt(workerStall, outageAt, 8)}, []plannedAction{change}
			}), "%+v", change)
		}
	}
}

func TestFaultsReachTheCallsOfEachPackage(t *testing.T) {
	for name, file := range map[string]string{"follow": "guard.go", "rpc": "call.go", "ledger": "memory.go"} {
		isReached := false
		for seed := uint64(1); seed < 20 && !isReached; seed++ {
			o, u := playPlan(check.Settings{Chooser: choice.NewSeeded(seed)}, 8, func(p *runPlan) {
				p.file.Thresholds[0].Aborts = true
				p.faults = []fault{faultAt(faultName("calls in "+name+" are late or refused"), 1, 6)}
			})
			require.Nil(t, o.Failure)
			isReached = slices.ContainsFunc(u.stage.World.SiteFaults(), func(f sim.SiteFault) bool {
				return f.Injected && strings.Contains(f.Name, " at "+file)
			})
		}
		require.True(t, isReached, name)
	}
}

func TestAReportListsTheFaultsOfAScript(t *testing.T) {
	o, _ := playPlan(check.Settings{Chooser: choice.NewReplayer(nil, nil), Keep: trace.All}, 8, func(p *runPlan) {
		p.faults = []fault{faultAt(ledgerFails, 1, 2), faultAt("the manager rejects entries", 2, 3)}
	})
	o.Failure = &explore.Failure{Key: "planted"}
	text := story.Story{Outcome: o}.Text()
	require.Contains(t, text, "the gate's disk is full for 2s")
	require.Contains(t, text, "the manager rejects entries, for 3s, near w-a1")
	require.Contains(t, text, "the backpressure level of this worker is REJECT")
}

// The gate's monotonic clock stands still while the gate is suspended, so only the manager knows how much of the plan
// has passed.
func TestASuccessorRepeatsNoLoadAfterASuspensionOfTheGate(t *testing.T) {
	for seed := range uint64(4) {
		o, _ := playPlan(check.Settings{Chooser: choice.NewSeeded(seed)}, 30, func(p *runPlan) {
			p.faults = []fault{faultAt(gateSuspended, 3, 20), faultAt("the worker restarts", 18, 1)}
		})
		require.Nil(t, o.Failure)
	}
}

// The only worker that sees the target fail is declared lost, and then reports what it has sent.
func TestARunHasNoVerdictIfItsStatisticsLackReportedResponses(t *testing.T) {
	require.Equal(t, 4, mustPlayPlan(t, 4, func(p *runPlan) {
		p.target.Stalls = []load.Stall{{For: time.Hour}}
		p.faults = []fault{faultAt(workerStall, 0.1, 17.5)}
		p.faults[0].isReversed = true // The fault stalls the direction toward the client.
	}))
}
