package run

import (
	"cmp"
	"context"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windtunnel/windtunnel/internal/process/runserver"
	"github.com/windtunnel/windtunnel/internal/search/assertions"
	"github.com/windtunnel/windtunnel/internal/search/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/cover"
	"github.com/windtunnel/windtunnel/internal/search/gotest/sourcetree"
	"github.com/windtunnel/windtunnel/internal/search/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/search/overlay"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Test is one test of a package, with the settings that all of its runs share.
type Test struct {
	Package gotest.Package
	Name    string   // "TestX", or "TestX/sub" with a pattern for its subtests
	Args    []string // The test binary gets these arguments.
	// OwnArgs has the user's arguments. They come last, because flag parsing stops at the first non-flag argument.
	OwnArgs []string
	Outside bool       // connections to other machines are allowed
	With    *Localhost // the simulated servers that the test finds on localhost (--with), or nil
	Harness Harness    // GoTest by default
	Traits  Traits
	// LongDelays says that a wrong result counts even if it needs a delay until a timer fires.
	LongDelays bool
	// Features has the optional behaviors of the simulation that the test's runs use although they make runs slower
	// (settings.BusyFeatures).
	Features settings.Features
	// These three fields apply to the runs of the methods Scenario and Planned. MayBeTimeout selects the failures that
	// get a control run without long delays, which shows whether a delay has merely caused a timeout. With
	// MarksTimeouts, every failure gets that control run, but its result only sets Result.Aside, the reason why a run
	// does not count. If Postpones selects a failure, its run neither passes nor fails, so the caller must report the
	// failure itself.
	MayBeTimeout, Postpones func(*explore.Failure) bool
	MarksTimeouts           bool
	// Accepts, if it is set, selects the failures whose runs are set aside as accepted.
	Accepts func(*explore.Failure) bool
	// AcceptedBy, if it is set, returns the file that accepts a failure of a scenario, or "".
	AcceptedBy func(scenario string, f *explore.Failure) string
	// OutlastsOldWait, if it is set, gets each failing run of a search or a replay in which timers may fire during a
	// delay, with its log of operations. It reports whether the delay has outlasted a timeout that the test already had
	// before a fix. Such a run is set aside if it passes when its delays let no timer fire.
	OutlastsOldWait func(Result) bool
	// Horizon, unless it is 0, is the virtual time after which a run of Scenario with nodes ends without a failure.
	Horizon time.Duration
	Profile

	NodePrograms *nodes.Programs      // builds the programs that the test starts on nodes
	Assertions   *assertions.Binaries // If it is nil, assertions are not judged.
	Cover        *cover.Counters      // the blocks that runs reach; may be nil
	Shared       *SharedResults       // results that all runs reuse; if it is nil, each run computes them again

	SourceTree   *sourcetree.Tree // If it is nil, all runs take place in the user's module.
	RunServers   *runserver.Pool  // If it is nil, each run is a new process.
	CommonStarts bool             // most seeds share one package initialization; see start.go

	onRun        func(Result)    // called with each run; nil if runs may be concurrent
	trialAccount account.Account // the account of the trial run of ForReplay; see ReplayBody

	noOtherSchedules bool // a failing baseline is not tried under other schedules; see Reexamine
}

// Profile is what is known about a test from its baseline or from a failure file, and the limits that follow.
type Profile struct {
	Timeout time.Duration // the limit on the real time of a run; see overlay.Run.IgnoresLoad
	Points  uint64        // how often the test's goroutines synchronise in a run without delays
	// MaxSteps is how often goroutines may be picked to run before the test counts as one that does not end; 0: no
	// limit.
	MaxSteps uint64
	// EndsAll says that a goroutine that is left when the test has ended is a failure.
	EndsAll  bool
	Programs bool // the test generates programs by package sim/ops; Name may select one: "TestPool/Put;Close"
	Cluster  bool // the test starts nodes by package sim/cluster
	// Inexact says that runs with the same choices may differ, so a failure counts only if it recurs.
	Inexact bool
	// Races is the JSON that Traits.Recorded has stored in the replayed failure file: the journey and the group of
	// windtunnel races. It is empty in a search.
	Races settings.Document
	// NeedsLinux says why the portable search cannot replay that file. It is nil if it can.
	NeedsLinux error

	maxVirtual  time.Duration   // the virtual time after which the test fails; 0: no limit
	realSockets bool            // the kernel serves the test's sockets, which are not simulated
	storedRace  *verdict.Stored // the data race of the replayed file, or nil
	servers     bool            // some of the test's nodes run installed servers
	clockStart  time.Time       // the time at which runs begin; zero for the usual date
	model       model           // the version of the simulated machine
	start       Start           // what the baseline shows about package initialization and TestMain
	// hasWrongResult says that a control run has confirmed a wrong result. All copies of a test with Programs share
	// it.
	hasWrongResult *atomic.Bool
	hasLivelock    *atomic.Bool // like hasWrongResult, for a livelock of a Cluster
}

// ScenarioName returns the name of the test as a scenario.
func (t Test) ScenarioName() string { return t.Package.Path + "." + t.Name }

// Pattern returns the value of -test.run that selects the test.
func (t Test) Pattern() string { return gotest.PatternOf(t.Name) }

// Arguments returns the arguments of the test binary, except -test.run.
func (t Test) Arguments() []string {
	if !t.Package.Ginkgo {
		return slices.Concat(t.Args, t.OwnArgs)
	}
	top, _, _ := strings.Cut(t.Name, "/")
	args := slices.Concat(t.Args, gotest.SpecFlags("focus", t.Pattern(), top))
	for _, arg := range t.Args {
		if pattern, ok := strings.CutPrefix(arg, "-test.skip="); ok {
			args = append(args, gotest.SpecFlags("skip", pattern, top)...)
		}
	}
	return append(args, t.OwnArgs...)
}

// A Harness is a kind of test binary: GoTest, or the driver of package races.
type Harness interface {
	// List returns the tests of t's package that match a pattern of go test -run; see gotest.Select.
	List(ctx context.Context, t Test, pattern string) ([]string, error)
	// Start runs a process of a test to its end.
	Start(ctx context.Context, t Test, p overlay.Run, o Options) (Result, error)
}

// Traits say how the runs of a kind of test differ from the runs of a Go test, which has the zero value.
type Traits struct {
	UsualConditions bool // Runs begin at the usual time of day, and their TCP writes are not split.
	JudgedAtEnd     bool // A run that breaks an invariant still has its full length.
	IsService       bool // The tests are groups of windtunnel races, which has other flags than windtunnel test.

	// Each of these functions may be nil.
	Recorded func(Test) settings.Document // returns what a failure file needs to run the test again
	// OneBaseline reports that the test's runs are too costly for a second baseline run. Only the search then checks
	// determinism.
	OneBaseline func(Test) bool
	Weight      func(Test) int  // returns the test's share of the search time, relative to other tests
	Confine     func(*exec.Cmd) // keeps a process from starting processes, and from writing outside its TMPDIR
}

// GoTest is the Harness of a binary that go test has built.
type GoTest struct{}

func (t Test) harness() Harness { return cmp.Or[Harness](t.Harness, GoTest{}) }
