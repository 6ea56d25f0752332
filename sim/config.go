package sim

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/sim/choice"
)

// Config configures a World. The zero value is a run with seed 0 that keeps no trace.
type Config struct {
	Chooser choice.Chooser // makes every random choice; nil means choice.NewSeeded(0)
	Keep    int            // events and log lines to keep: 0 none, n the last n, trace.All every one

	// Stacks gives every kept event the stack of the code that recorded it. The run then takes about twice as long.
	Stacks bool

	// Stalls has the weights of the delays of a task that became ready: 0, 0.1, 1, 10 and 100 ms. All zero
	// means 9400, 300, 200, 80, 20. SlowStalls is for nodes made slow; all zero means 5000, 1500, 1500, 1500,
	// 500. With Quiet no task is late, and nothing is drawn.
	Stalls, SlowStalls StallWeights

	// WorkloadBound is the longest time for which a workload task may wait, other than in Sleep; 0 means 10 min.
	WorkloadBound time.Duration
	// Limit is the virtual time after which a run with a workload fails and any other run ends; 0 means 24 h. A run
	// without a Limit fails earlier if no workload task makes progress (KeyStuck). That means that for an hour of
	// virtual time and a million steps, no workload task begins, ends, is notified or receives a message, and that
	// nothing scheduled long ago is still pending, such as the end of a fault, of a long Sleep or of a timeout, or a
	// callback of World.After. A client that gets replies, but is never served, is not recognized: for such tests set
	// Limit to a little more than a run takes.
	Limit time.Duration
	// StepLimit is the longest real time that one step may take before the World is aborted; 0 means 5 s.
	StepLimit time.Duration
	// Start is the time of day at which the run begins; zero means 2026-01-01 00:00 UTC.
	Start time.Time

	Network NetworkConfig

	// Rare, if not empty, enables rare branches (core.Env.Rare): in every second run each point is taken with
	// a probability of 1/4. The string names the scenario and is part of the choices' keys, so that scenarios
	// with the same seeds take different branches. If it is empty, core.Env.Rare always returns false and
	// nothing is drawn, so that a run with known timing keeps it.
	Rare string

	// AllowNative lets a run depend on what no seed controls. By default a run fails if a goroutine other than a task
	// calls the Env, or if a task waits under a deadline of the machine's clock. Package simtest also fails a test that
	// depends on real timers, on time.Now, or on goroutines that nobody awaits. Code that does not affect the tasks,
	// such as the goroutine of a logger, needs no option.
	AllowNative bool

	// CheckPublished fails the run if a value changes after core.Publish. It reads each such value twice, and watches
	// the latest 64.
	CheckPublished bool
	// SpuriousWakeUps wakes the sleeping loops of an idle node for no reason, if their core.Rules allow that. A loop
	// that then sends a message, notes a fact, notifies or starts a task, or sets an earlier timer has missed a
	// wake-up, and fails the run.
	SpuriousWakeUps bool
	// IgnoreRules makes core.NewRules return nil, as in production. It is for benchmarks and very large runs.
	IgnoreRules bool

	// Under go test -race on Linux, a run fails if two tasks access the same memory, one of them writes, and nothing
	// orders them in production (KeyDataRace). Messages order nothing, so memory that two nodes share is a race, too;
	// see Unwatched. Such Worlds run one at a time, and the process uses one core meanwhile. IgnoreDataRaces turns that
	// off.
	IgnoreDataRaces bool
	// DataRaces makes the search for data races stricter. Races in test files count, too, unless IsTestCode is set, and
	// a passing test says so if -race was missing. With or without -race, half of the runs also switch tasks after
	// Env.Go, in Put, Take and TryTake of a core.Mailbox, and before the locks of package rpc. Do not hold a sync.Mutex
	// across these calls.
	DataRaces bool
	// IsTestCode names the files that may share memory freely, by their paths in their module; nil means the _test.go
	// files, or none with DataRaces. A data race is ignored if both of its lines are in such files.
	//
	// Workload tasks, and the tasks that they start in such files, may use that shared memory to pass each other values
	// of the code under test. So once test code has shared memory in a run, these tasks count as synchronized with each
	// other; see Unchecked.SharedAt. Until then, their races in the code under test are found.
	IsTestCode func(file string) bool

	// UnwindCrashed runs the deferred calls of a crashed node's tasks right after the crash. By default such a task
	// stops where it is, and its deferred calls run after the end of the run, because a power failure leaves no time
	// for them. Until then the memory of crashed nodes is kept. UnwindCrashed frees it, for long runs with many
	// crashes; a test must then not rely on any state that deferred calls change.
	UnwindCrashed bool

	// KeepTasks leaves tasks that have not ended as they are when Run returns, until World.Close. A test can
	// then inspect what it shares with them before their deferred calls change it.
	KeepTasks bool

	// Blocked, if set, is called by Run when a task blocks outside the simulator and the World is aborted. It need not
	// return; if it does, Run returns the Failure.
	Blocked func(*Failure)

	// Spare holds memory and coroutines that consecutive Worlds reuse; nil: this World allocates its own.
	Spare *Spare
}

// StallWeights are the relative weights of the stalls 0, 0.1, 1, 10 and 100 ms.
type StallWeights [5]uint32

// Quiet returns the weights under which no task is ever late.
func Quiet() StallWeights { return StallWeights{1} }

var stallLengths = [5]time.Duration{
	0, 100 * time.Microsecond, time.Millisecond, 10 * time.Millisecond, 100 * time.Millisecond,
}

const (
	defaultWorkloadBound = 10 * time.Minute
	defaultLimit         = 24 * time.Hour
	defaultStepLimit     = 5 * time.Second
	maxLimit             = 100 * 365 * 24 * time.Hour // so that no sum of two times overflows
	maxStallWeight       = 1 << 24
)

func (c Config) withDefaults() Config {
	if c.Chooser == nil {
		c.Chooser = choice.NewSeeded(0)
	}
	if c.Stalls == (StallWeights{}) {
		c.Stalls = StallWeights{9400, 300, 200, 80, 20}
	}
	if c.SlowStalls == (StallWeights{}) {
		c.SlowStalls = StallWeights{5000, 1500, 1500, 1500, 500}
	}
	if c.IsTestCode == nil && !c.DataRaces {
		c.IsTestCode = func(file string) bool { return strings.HasSuffix(file, "_test.go") }
	}
	if c.WorkloadBound == 0 {
		c.WorkloadBound = defaultWorkloadBound
	}
	if c.Limit == 0 {
		c.Limit = defaultLimit
	}
	if c.StepLimit == 0 {
		c.StepLimit = defaultStepLimit
	}
	if c.Start.IsZero() {
		c.Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	c.Start = c.Start.Round(0).UTC() // strips the monotonic clock reading
	return c
}

func (c Config) validate() error {
	for _, field := range []struct {
		name    string
		weights StallWeights
	}{{"Stalls", c.Stalls}, {"SlowStalls", c.SlowStalls}} {
		for i, weight := range field.weights {
			if weight > maxStallWeight {
				return fmt.Errorf("sim: config: %s[%d] is %d: want at most %d",
					field.name, i, weight, maxStallWeight)
			}
		}
	}
	switch {
	case c.DataRaces && c.IgnoreDataRaces:
		return errors.New("sim: config: DataRaces and IgnoreDataRaces are both set: want at most one")
	case c.Keep < -1:
		return fmt.Errorf("sim: config: Keep is %d: want 0, a count, or trace.All", c.Keep)
	case c.WorkloadBound < 0 || c.WorkloadBound > maxLimit:
		return fmt.Errorf("sim: config: WorkloadBound is %v: want 0 (10 min) to %v",
			c.WorkloadBound, maxLimit)
	case c.StepLimit < 0:
		return fmt.Errorf("sim: config: StepLimit is %v: want 0 (5 s) or more", c.StepLimit)
	case c.Limit < 0 || c.Limit > maxLimit:
		return fmt.Errorf("sim: config: Limit is %v: want 0 (24 h) to %v", c.Limit, maxLimit)
	}
	return c.Network.validate()
}
