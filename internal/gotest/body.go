package gotest

import (
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/internal/gotest/cover"
	"github.com/windtunnel/windtunnel/internal/program"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
	"github.com/windtunnel/windtunnel/sim/trace"
)

// Test is one test of a package.
type Test struct {
	Package Package
	Name    string   // "TestX", or "TestX/sub" with a pattern for its subtests
	Args    []string // for the test binary
	Outside bool     // connections to other machines are allowed
	Timeout time.Duration
	Points  uint64 // of a run without delays: how often its goroutines synchronise
	// MaxSteps is how often goroutines may be picked to run before the test counts as one that does not end; 0: no
	// limit.
	MaxSteps uint64
	// EndsAll says that without delays no goroutine is left when the test has ended. One that is left is a failure
	// then.
	EndsAll bool

	Programs bool     // it makes up programs by package sim/ops; the name may have one, as in "TestPool/Put;Close"
	only     []string // the programs that it plays instead
	playing  string   // the test or subtest that plays them
	specify  bool     // it reports what they do sequentially

	Cluster bool            // it starts nodes, by package sim/cluster
	Servers *nodes.Programs // builds the programs of these
	keep    string          // a folder for their disks; see nodes.Run

	With  *Localhost // nil: it has no servers there
	local *localRun  // gets what its latest run has done with them; nil: nobody wants to know

	Assertions *assertions.Binaries // nil: those of its programs are not judged
	Cover      *cover.Counters      // gets the blocks that its runs reach; nil: its code has no counters

	secondModel bool
	firstModel  bool            // see overlay.Run
	prepare     func(*exec.Cmd) // the same
	debugger    nodes.Debugger  // see nodes.Run

	Plans   *Plans    // gets those of its search; nil: they are forgotten when that ends
	saw     func(ran) // is called with each run of a search; nil: this is none
	watched *ran      // gets the triggers and the time of the run; nil: nobody wants to know
	visits  bool      // the run records them
}

// Scenario returns the test as a scenario. Runs end when ctx does.
func (t Test) Scenario(ctx context.Context) explore.Scenario {
	return explore.Scenario{Name: t.ScenarioName(), Body: t.body(ctx)}
}

// ScenarioName returns the name of the test as a scenario.
func (t Test) ScenarioName() string { return t.Package.Path + "." + t.Name }

// seeds is the number of different seeds for the random numbers of the program.
const seeds = 1 << 31

// body returns the function that runs the test once.
func (t Test) body(ctx context.Context) explore.Body {
	var hasNodes atomic.Bool // only between their windows can a run change its schedule
	return func(chooser choice.Chooser, keep bool) explore.Outcome {
		schedule, answered, ok := choice.ScheduleOf(chooser)
		if _, changes := chooser.(choice.Follower); !ok || changes && !hasNodes.Load() {
			return explore.Outcome{Unknown: []string{"this schedule cannot be passed to another process"}}
		}
		result, err := t.runPlanned(ctx, chooser, schedule, answered, keep)
		if err != nil {
			return explore.Outcome{Unknown: []string{err.Error()}}
		}
		if result.Nodes > 0 {
			hasNodes.Store(true)
		}
		for _, taken := range result.Delays {
			answered(choiceOf(taken.Delay), int(taken.Kind))
		}
		return t.outcome(result, keep)
	}
}

// run runs the test once under a schedule.
func (t Test) run(ctx context.Context, chooser choice.Chooser, schedule choice.Schedule, describe bool) (
	overlay.Result, error,
) {
	if t.Package.alone != nil {
		t.Package.alone.Lock()
		defer t.Package.alone.Unlock()
	}
	run := t.runOf(uint64(choice.NewStream(choice.Seed, "program").Ask(chooser, seeds, nil)), schedule)
	run.Describe, run.Blocks = describe, t.Cover.Len()
	if t.visits {
		run.Module = t.Package.Module
	}
	began := time.Now()
	result, err := t.start(ctx, run, chooser)
	t.Cover.Add(result.Covered)
	if t.watched != nil {
		t.watched.took = time.Since(began)
	}
	if t.Programs && onlyLeavesGoroutines(result.Output) {
		result.Passed = true
	}
	result.Passed = result.Passed && !breaksAssertion(result)
	hideOps(result.Events)
	hideOps(result.Delays)
	return result, err
}

// runOf returns the process for a schedule. seed is that of the random numbers of the program.
func (t Test) runOf(seed uint64, schedule choice.Schedule) overlay.Run {
	run := overlay.Run{
		Binary: t.Package.Binary, Folder: t.Package.Folder, Test: t.Pattern(), Args: t.Args,
		Seed: seed, DelaySeed: schedule.Seed, Strategy: overlay.StrategyOf(schedule.Seed, t.Points),
		Outside: t.Outside, Timeout: t.Timeout, MaxSteps: t.MaxSteps, Prepare: t.prepare, FirstModel: t.firstModel,
		SecondModel: t.secondModel,
	}
	if t.Programs {
		run.Strategy = programStrategy(schedule.Seed)
	} else if t.Cluster {
		run.Strategy = clusterStrategy(schedule.Seed)
	}
	run.Env = []string{t.work(run.Seed).Variable()}
	for key, answer := range schedule.Answers {
		if delay, ok := delayOf(key, answer); ok {
			run.Delays = append(run.Delays, delay)
		}
	}
	return run
}

func (t Test) outcome(r overlay.Result, keep bool) explore.Outcome {
	o := explore.Outcome{Hash: r.Hash, Steps: r.Steps, Virtual: r.Virtual, NonDefault: len(r.Delays) + len(r.Faults)}
	o.Faults, o.Config = counts(r.Faults), t.modelSettings()
	o.Config = append(o.Config, slices.Concat(serverSettings(r.Guests), t.With.settings(t.Package))...)
	var details Details
	switch {
	case !r.Passed:
		o.Failure, details = t.failure(r)
	case r.Left > 0 && t.EndsAll:
		o.Failure = t.leak(r)
	}
	if !keep {
		return o
	}
	names := t.goroutines(r)
	if r.Nodes > 0 {
		t.traceCluster(&o, r, names, details.EndedNode)
		return o
	}
	for _, taken := range r.Delays {
		o.Choices = append(o.Choices, trace.Choice{
			Key:    choiceOf(taken.Delay).Key(),
			Answer: int(taken.Kind), At: taken.At, Lane: names[taken.Goroutine], Text: t.describe(taken),
		})
	}
	o.Trace = t.events(r.Events, names)
	return o
}

// events returns where goroutines synchronised, as a trace. Several operations of one line are one event.
func (t Test) events(points []overlay.Taken, names map[uint32]string) []trace.Event {
	var events []trace.Event
	last := trace.Event{}
	for _, point := range points {
		text, ok := t.pointText(point)
		e := trace.Event{At: point.At, Lane: names[point.Goroutine], Kind: trace.Note, Text: text}
		if !ok || e.Lane == last.Lane && e.Text == last.Text {
			continue
		}
		e.ID = uint64(len(events) + 1)
		e.Step = e.ID
		e.Hash = choice.HashString(last.Hash, e.Lane+" "+e.Text)
		events = append(events, e)
		last = e
	}
	return events
}

// pointText says where a goroutine synchronised. It is not ok if that is no line of the program.
func (t Test) pointText(point overlay.Taken) (text string, ok bool) {
	operation, at := t.place(point)
	if at.File == "" || strings.HasPrefix(operation, "testing.") {
		return "", false
	}
	text = fmt.Sprintf("%s:%d", t.Package.relative(at.File), at.Line)
	if operation != "" {
		text = operation + " at " + text
	}
	return text, true
}

// goroutines names the goroutines of a run by the functions that they run. If that is one of the standard library, such
// as sync.(*WaitGroup).Go, it is the function that this one has called: for a subtest, that of its code. Later ones of
// a name have a number.
func (t Test) goroutines(r overlay.Result) map[uint32]string {
	started, called, node := map[uint32]string{}, map[uint32]string{}, map[uint32]string{}
	var order []uint32
	for _, point := range slices.Concat(r.Events, r.Delays) {
		if _, known := started[point.Goroutine]; !known {
			order = append(order, point.Goroutine)
			started[point.Goroutine], node[point.Goroutine] = point.Function, point.Node
		}
		if called[point.Goroutine] != "" || point.Point == 0 || point.Cut {
			continue
		}
		for _, frame := range slices.Backward(point.Stack) {
			if !t.Package.standard(frame.File) {
				called[point.Goroutine] = shortFunction(frame.Function)
				break
			}
		}
	}
	names, times := map[uint32]string{}, map[string]int{}
	for _, goroutine := range order {
		role := program.RoleIn(started[goroutine])
		name := cmp.Or(string(role), called[goroutine], shortFunction(started[goroutine]))
		if role != "" && role != program.Caller {
			names[goroutine] = name // as the program is described
			continue
		}
		if called[goroutine] == "" && strings.HasPrefix(started[goroutine], "testing.(*T).Run") {
			name, _, _ = strings.Cut(t.Name, "/")
		}
		own := path.Base(t.Package.Path)
		name = strings.TrimPrefix(strings.TrimPrefix(name, own+"."), own+"_test.")
		if node[goroutine] != "" {
			name = node[goroutine] + "/" + name
		}
		times[name]++
		if n := times[name]; n > 1 {
			name = fmt.Sprintf("%s#%d", name, n)
		}
		names[goroutine] = name
	}
	return names
}

// describe says where a goroutine is held back, and for how long.
func (t Test) describe(d overlay.Taken) string {
	_, started := t.place(d)
	switch {
	case d.Point == 0 && started.File != "":
		return fmt.Sprintf("was started at %s:%d, and runs only while no other goroutine can",
			t.Package.relative(started.File), started.Line)
	case d.Point == 0:
		return "runs only while no other goroutine can"
	}
	until := "until no other goroutine can run"
	if d.Kind.Stall() > 0 {
		until = fmt.Sprintf("while timers fire, for up to %v", d.Kind.Stall())
	}
	operation, at := t.place(d)
	if at.File == "" {
		return "is delayed " + until
	}
	if operation != "" {
		operation = " by " + operation
	}
	return fmt.Sprintf("is delayed%s at %s:%d %s", operation, t.Package.relative(at.File), at.Line, until)
}

// place returns the line outside of the standard library at which a goroutine is held back, and the function of the
// standard library that the line called, if there is one.
func (t Test) place(d overlay.Taken) (operation string, at overlay.Frame) {
	for _, frame := range d.Stack {
		if !t.Package.standard(frame.File) {
			return operation, frame
		}
		operation = shortFunction(frame.Function)
	}
	return "", overlay.Frame{}
}

// Pattern returns the value of -test.run for exactly one top-level test. What follows it is a pattern already: that of
// the user for subtests.
func (t Test) Pattern() string {
	top, below, ok := strings.Cut(t.Name, "/")
	if !ok {
		return "^" + top + "$"
	}
	var alternatives []string
	for _, levels := range parseSelection(below) {
		alternatives = append(alternatives, "^"+top+"$/"+strings.Join(levels, "/"))
	}
	return strings.Join(alternatives, "|")
}

// shortFunction returns a function's name without the folders of its package.
func shortFunction(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }
