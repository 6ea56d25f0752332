package scenarios

import (
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/scenarios/internal/generate"
	"github.com/windtunnel/windtunnel/scenarios/internal/invariant"
	"github.com/windtunnel/windtunnel/sim/check"
)

// The scenarios of this file are runs of `windtunnel run`, from a job file to an exit code. One generator makes them
// all: drawPlan draws a runPlan, userRun plays it, and history.expected derives what must hold from what has happened.
// A scenario is only a list of presets, which make some situations likely. Among the features of a plan, a sequel is a
// workflow that depends on another workflow, and a twin is a workflow that runs in parallel.

// preset says what a plan is drawn from. A value that a list repeats is likelier, and an empty list means the default.
// All times are in seconds.
type preset struct {
	name      string
	durations []float64 // the durations of the load
	// odds gives the probability of a feature: n means one run in n, and 0 means never. Other features have usualOdds.
	odds     map[feature]int
	wideOdds int              // one run in wideOdds has a job file with arbitrary keys and thresholds; 0: never
	models   []generate.Model // the load models of a job file with arbitrary keys
	// twinWaits is when the load of a parallel workflow begins, in a job file with arbitrary keys. It is at most the
	// duration.
	twinWaits []float64
	targets   []target    // the behaviors of the system under load
	isCalm    bool        // there is no fault
	first     []faultName // the kinds or classes of the first fault
	// When the first fault begins, after the load's start; by default also near the start or the end.
	begins []float64
	// anchor is the moment from which the times of faults count. By default it is the start of the load; if the first
	// fault begins at 0, it is drawn from all possible moments.
	anchor  anchor
	lengths []float64 // the lengths of the first fault
	// near has the limits, such as timeouts, that the first fault may approach. All other limits are then raised out of
	// reach. If near is empty, the cluster has its default limits.
	near           []limit
	harshOdds      int         // one run in harshOdds has outages that are long enough to cost results; 0: never
	furtherFaults  []int       // the number of faults after the first
	furtherKinds   []faultName // the kinds or classes of the further faults
	furtherLengths []float64
	aims           []aim        // when the further faults begin, relative to the first
	changes        []userAction // what the user does to change the load
	stops          []userAction // what the user does to end the job
	actionAims     []aim        // when the user acts, relative to the first fault

	leavesOut func(near limit, k faultKind) bool // the first faults that another scenario has; may be nil
}

func (p preset) String() string { return p.name }

const usualOdds = 8

// drawnFrom completes a scenario whose runs are drawn from some presets.
func (sc *Scenario) drawnFrom(presets func() []preset) *Scenario {
	// Its runs need a World with a realistic network, and seldom take rare branches (Usual). In half of them, a manager
	// adopts a job with one message for each workflow (splitsAdoptions).
	sc.InWorld, sc.Usual, sc.needsRealisticNetwork, sc.splitsAdoptions = true, true, true, true
	sc.Shape, sc.Body = Shape{Datacenters: 2, Workers: 2, Clients: 1, Cores: 1}, playUser
	sc.Vary = func(s *Stage) { s.prepareRun(drawPlan(s.Run, check.Draw(s.Run, "the preset", presets()...))) }
	return sc
}

func generatedRuns() *Scenario {
	return (&Scenario{
		ID:         "generated-runs",
		Line:       "a job file with any features meets up to three classes of faults, and its user acts meanwhile",
		Invariants: []string{invariant.TrueVerdict, invariant.LoadStops, invariant.SameResult},
		Sometimes:  append(allPairs(), "a run passed", "a run failed", "a run had no verdict", wasMild, exceededLimit),
	}).drawnFrom(func() []preset {
		odds := map[feature]int{}
		for _, f := range features() {
			odds[f] = 3
		}
		odds[largeData], odds[noLedger] = 6, usualOdds
		return []preset{{
			name: "everything", durations: []float64{16, 10, 30}, odds: odds, harshOdds: 4, wideOdds: 2,
			furtherFaults: []int{1, 2, 3, 3, 4, 5},
			targets:       []target{usualTarget, usualTarget, troubled, coldStart, deadStep, strictDelay},
			changes:       []userAction{noAction, noAction, setsRate, pausesBriefly, pausesForGood},
			stops:         []userAction{noAction, noAction, noAction, interrupts, cancels, aborts, aborts},
		}}
	})
}

func generatedJobFiles() *Scenario {
	return (&Scenario{
		ID:         "generated-job-files",
		Line:       "a job file with any keys meets a target that queues, fails or crashes: each threshold is true",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a run had no verdict", "a workflow was stuck"},
	}).drawnFrom(func() []preset {
		calm := preset{
			name: "no outage", durations: []float64{8}, wideOdds: 1, isCalm: true, twinWaits: []float64{0, 3, 6},
			odds:    map[feature]int{sequel: 3, twin: 3, largeData: 0, otherJob: 0, idleTime: 0, standbyGates: 0},
			targets: []target{usualTarget, troubled, troubled, troubled, troubled, overloaded, fewInFlight},
		}
		login := calm
		login.name, login.odds = "a login", map[feature]int{firstLogin: 1, largeData: 0, otherJob: 0}
		outage := func(name string, fault faultName, models []generate.Model, begins ...float64) preset {
			p := calm
			p.name, p.isCalm, p.targets, p.models, p.begins = name, false, nil, models, begins
			p.first, p.lengths, p.furtherFaults, p.harshOdds = []faultName{fault}, []float64{5}, []int{0}, 1
			return p
		}
		users := []generate.Model{generate.Users, generate.Spike}
		late := outage("a late worker", workerPause, nil, 0)
		late.anchor, late.odds = atOpening, map[feature]int{sequel: 1, oneWorkerEach: 0, largeData: 0, otherJob: 0}
		lateUsers := late // The users start later than their last iterations may last.
		lateUsers.name, lateUsers.models, lateUsers.lengths = "late users", users, []float64{11}
		stuck := outage("a stuck workflow", workerPause, []generate.Model{generate.ConstantRate})
		stuck.odds = map[feature]int{twin: 1, oneWorkerEach: 1, twoDatacenters: 0, sequel: 0, largeData: 0, otherJob: 0}
		stuck.near, stuck.durations, stuck.twinWaits = []limit{shortStuck()}, []float64{18}, []float64{18}
		stuck.changes, stuck.actionAims = []userAction{noAction, pausesForGood}, []aim{inRecovery}
		stuck.lengths = []float64{8}
		logic := calm
		logic.name, logic.targets, logic.durations = "users with logic", []target{stateful}, []float64{12}
		logic.models = []generate.Model{generate.Users, generate.Users, generate.Iterations, generate.ConstantRate}
		stalledLogic := outage("users with logic stand still", workerPause, logic.models, 3, 5)
		stalledLogic.targets, stalledLogic.lengths = logic.targets, []float64{0.7, 5}
		stalls := outage("short stalls", workerPause, []generate.Model{generate.BusyUsers, generate.Users}, 1, 4)
		stalls.lengths, stalls.furtherFaults, stalls.furtherKinds = []float64{0.7, 0.3}, []int{0, 2, 4}, stalls.first
		stalls.furtherLengths = stalls.lengths
		restartedLogic := outage("users with logic outlast a gate", gateRestart, logic.models, 3, 6)
		restartedLogic.targets, restartedLogic.durations, restartedLogic.harshOdds = logic.targets, logic.durations, 0
		restartedLogic.odds = map[feature]int{noLedger: 0, largeData: 0, otherJob: 0, idleTime: 0, standbyGates: 0}
		restartedLogic.lengths, restartedLogic.stops = []float64{1}, []userAction{noAction, interrupts}
		return []preset{
			calm, calm, calm, login, late, stuck, outage("a worker stands still", workerPause, nil, 3, 5),
			outage("users stand still", workerPause, []generate.Model{generate.BusyUsers}, 1, 2),
			outage("a lost worker", workerLosses, nil, 1, 5), outage("lost users", workerLosses, users, 1, 4),
			lateUsers, logic, logic, stalledLogic, stalls, restartedLogic, restartedLogic,
		}
	})
}

func generatedVerdicts() *Scenario {
	return (&Scenario{
		ID:         "generated-verdicts",
		Line:       "a job file with thresholds meets outages and wrong clocks: the exit code is true of the target",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a run had no verdict", "a verdict needed no window"},
	}).drawnFrom(func() []preset {
		odds, durations := map[feature]int{wrongClocks: 2, noLedger: 0}, []float64{16}
		cutOff := preset{
			name: "a worker is cut off", durations: durations, odds: odds,
			first: []faultName{workerPartition}, begins: []float64{4, 0, 2}, lengths: []float64{8},
		}
		return []preset{cutOff, cutOff, {
			name: "the gate restarts", durations: durations, odds: odds,
			first: []faultName{gateRestartWithOtherClock}, begins: []float64{6, 1}, lengths: []float64{1, 8},
		}, {
			name: "any outage", durations: durations, odds: odds, harshOdds: 2,
			changes: []userAction{noAction, noAction, setsRate, pausesBriefly},
		}}
	})
}

func generatedWrongClocks() *Scenario {
	return (&Scenario{
		ID:         "generated-wrong-clocks",
		Line:       "the wall clocks of all roles are wrong or jump, by up to 100 days: that costs no measurement",
		Invariants: []string{invariant.TrueVerdict, invariant.SameResult},
		Sometimes:  []string{"a run passed", "a run failed", "a result named a clock"},
	}).drawnFrom(func() []preset {
		return []preset{{
			name: "wrong clocks", durations: []float64{10}, odds: map[feature]int{wrongClocks: 1},
			first: []faultName{clockJumps}, furtherKinds: []faultName{clockJumps, clockJumps, restarts},
		}}
	})
}

func generatedMeasurements() *Scenario {
	return (&Scenario{
		ID:         "generated-measurements",
		Line:       "a cold start, a dead step, a stalled worker or a suspended host: only the target is judged",
		Invariants: []string{invariant.TrueVerdict},
		Sometimes:  []string{"a run passed", "a run failed", "a run had no verdict"},
	}).drawnFrom(func() []preset {
		odds, durations := map[feature]int{wrongClocks: 2, noLedger: 0}, []float64{20}
		return []preset{{
			name: "a cold start", durations: durations, odds: odds, targets: []target{coldStart},
			first: []faultName{gateRestartWithOtherClock}, harshOdds: 2,
			begins: []float64{1, 1, 6}, lengths: []float64{1, 8},
		}, {
			name: "a dead step", durations: durations, odds: odds, targets: []target{deadStep},
		}, {
			name: "a stalled worker", durations: durations, odds: map[feature]int{twoDatacenters: 1, oneWorkerEach: 0},
			targets: []target{strictDelay},
			first:   []faultName{workerPause}, begins: []float64{12}, lengths: []float64{0.73, 0.73, 3},
		}, {
			name: "a suspension", durations: []float64{24}, odds: odds, begins: []float64{3}, lengths: []float64{8},
			first:         []faultName{suspensions, workerSuspended, workerAndManagerSuspended},
			furtherFaults: []int{0, 1}, furtherKinds: []faultName{managerRestart}, aims: []aim{atItsEnd},
		}, {
			name: "a loss after a suspension", durations: durations, odds: odds,
			begins: []float64{3}, lengths: []float64{8},
			first: []faultName{gateSuspended, suspensions}, harshOdds: 1,
			furtherFaults: []int{1}, furtherKinds: []faultName{workerLosses},
		}}
	})
}

func generatedStops() *Scenario {
	return (&Scenario{
		ID:         "generated-stops",
		Line:       "a job is interrupted, cancelled or aborted while its ledger hangs or is full: its load stops",
		Invariants: []string{invariant.LoadStops, invariant.TrueVerdict},
		Sometimes: []string{
			"load was stopped before the ledger had it", "a threshold aborted a run", "a run could not be guarded",
		},
	}).drawnFrom(func() []preset {
		return []preset{{
			name: "a stop without a ledger", durations: []float64{80},
			odds:  map[feature]int{wrongClocks: 2, noLedger: 0},
			first: []faultName{ledgerFaults}, begins: []float64{3, 0, 1}, lengths: []float64{20, 50, 90}, harshOdds: 1,
			stops:      []userAction{interrupts, cancels, aborts, aborts},
			actionAims: []aim{within, within, within, atItsEnd},
		}}
	})
}

func generatedKeptStops() *Scenario {
	return (&Scenario{
		ID:         "generated-kept-stops",
		Line:       "a job is stopped without a leader or with blocked output, or is paused: its load does not return",
		Invariants: []string{invariant.LoadStops, invariant.TrueVerdict},
		Sometimes:  []string{"load was stopped before the ledger had it", "a job stayed paused"},
	}).drawnFrom(func() []preset {
		stopped := preset{
			name: "a stop without a leader", durations: []float64{60}, harshOdds: 1,
			odds:  map[feature]int{standbyGates: 1, certificates: 2, blockedOutput: 2},
			first: []faultName{ledgerFails}, begins: []float64{3, 0, 1}, lengths: []float64{50, 30},
			furtherFaults: []int{0, 1, 2}, furtherKinds: []faultName{restarts}, aims: []aim{atItsEnd, atItsEnd, within},
			stops: []userAction{interrupts, cancels, aborts}, actionAims: []aim{within},
		}
		paused := preset{
			name: "a pause", durations: []float64{24}, odds: map[feature]int{sequel: 2, noLedger: 0},
			first:  []faultName{gateRestartWithOtherClock, gateRestartWithOtherClock, suspensions, clockJumps},
			begins: []float64{3, 1}, lengths: []float64{1, 8}, changes: []userAction{pausesForGood},
			actionAims: []aim{inRecovery},
		}
		return []preset{stopped, paused, stopped, paused, {
			name: "a stop of a waiting job", durations: []float64{30}, harshOdds: 1,
			odds:  map[feature]int{otherJob: 1, spareCores: 0, noLedger: 0},
			first: []faultName{ledgerFails}, begins: []float64{3}, lengths: []float64{24},
			furtherFaults: []int{1}, furtherKinds: []faultName{gateRestart}, aims: []aim{atItsEnd},
			stops: []userAction{cancelsOtherJob}, actionAims: []aim{within},
		}}
	})
}

// The coverage states that say whether a run had to have the same result as without faults.
const (
	wasMild       = "all faults were within their limits"
	exceededLimit = "a fault exceeded a limit"
)

// mildPreset returns a preset whose first outage ends just before it reaches one of the limits in near, or just after.
func mildPreset(near []limit, faults ...faultName) []preset {
	return []preset{{
		name: "mild", durations: []float64{32, 4, 16}, near: near, harshOdds: 5, first: faults, furtherKinds: faults,
		odds: map[feature]int{
			standby: 3, standbyGates: 4, noLedger: 3, distance: 2, sequel: 4, twin: 4, spareCores: 1, oneWorkerEach: 2,
			otherJob: 0, largeData: 0, // Their time in the queue would count toward the limit.
		},
		furtherFaults: []int{0, 0, 1, 2}, aims: []aim{within, within, atItsStart, afterRecovery},
	}}
}

func generatedMild() *Scenario {
	return (&Scenario{
		ID: "generated-mild", Family: "mild faults", // This family takes no rare branches, which shrink buffers.
		Line: "outages, failovers and backpressure end just before a limit, and then change no result, " +
			"or just after it",
		Invariants: []string{invariant.SameResult, invariant.Conservation},
		Sometimes:  []string{wasMild, exceededLimit, "a restarted gate continued a job", "the level rose to REJECT"},
	}).drawnFrom(func() []preset {
		// The timeouts of managers and workers and the maximum age of a window affect every user, so these limits are
		// drawn more often.
		usual := slices.Repeat(append(limits()[:2], maximumAge()), 4)
		nears := slices.Concat(usual, limits())
		all := mildPreset(nears, stalls, stalls, drops, pauses, restarts, ledgerFaults, overload)
		all[0].leavesOut = func(near limit, k faultKind) bool { // These are the runs of silent-drops.
			isNear := func(l limit) bool { return l.fields == near.fields }
			return k.class == drops && slices.ContainsFunc(limits()[:3], isNear)
		}
		return all
	})
}

func silentDrops() *Scenario {
	return (&Scenario{
		ID: "silent-drops", Family: "mild faults",
		Line: "links, connections and hosts drop packets for as long as the default timeouts allow, at round trips " +
			"up to 300 ms: that changes no result",
		Invariants: []string{invariant.SameResult, invariant.Conservation},
		Sometimes:  []string{wasMild, exceededLimit},
	}).drawnFrom(func() []preset {
		// The first three limits are the default timeouts of managers, workers and clients. The second, the workers'
		// timeout, is drawn most often.
		all := mildPreset(append(slices.Repeat(limits()[1:2], 3), limits()[:3]...), drops)
		all[0].durations = []float64{33, 5, 17} // so even a run that ends before its fault is none of generated-mild
		return all
	})
}

func seconds(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }
