package searchcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/base/exitcode"
	"github.com/windtunnel/windtunnel/internal/base/garbage"
	"github.com/windtunnel/windtunnel/internal/base/screen"
	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/accept"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/gotest/typesearch"
	"github.com/windtunnel/windtunnel/internal/search/shards"
)

// TestCommand searches ordinary Go tests for schedules under which they fail.
type TestCommand struct {
	Packages []string      `arg:"" optional:"" help:"Packages, as for go test; that of this directory by default."`
	Pattern  string        `name:"run" help:"Tests to run, as for go test." placeholder:"REGEXP" default:"."`
	Flaky    string        `help:"Reproduce a flaky test, or the failed tests of a CI log." placeholder:"TEST|LOG"`
	Types    bool          `help:"Generate tests of the types that are meant for concurrent use, and search those."`
	NoPlain  bool          `help:"Only simulate, without the plain run of go test -race."`
	NoLoop   bool          `help:"With --flaky: only simulate, without a loop of plain go test."`
	For      time.Duration `help:"How long to search. The default grows to 10m if tests need it." default:"1m"`
	Seeds    int           `help:"Stop after this number of runs of each test." default:"1000"`
	Seed     uint64        `help:"Base seed; random by default. It is printed." placeholder:"N" xor:"seed"`
	SeedOf   string        `help:"Git commit as the base seed; 12 or more digits." placeholder:"COMMIT" xor:"seed"`
	Changed  string        `name:"changed-since" help:"Answer only for changes since a commit." placeholder:"COMMIT"`
	MinDone  int           `name:"min-searched" help:"Fail with 4 if fewer tests were searched." placeholder:"PERCENT"`
	Race     bool          `help:"Build with the race detector."`
	Tags     string        `help:"Build tags, as for go test." placeholder:"TAGS"`
	Without  string        `name:"skip" help:"Tests to leave out, as for go test." placeholder:"REGEXP"`
	Short    bool          `help:"Run the tests with -short."`
	Outside  bool          `help:"Allow connections to other machines and processes, refused by default."`
	Leaks    bool          `help:"Report goroutines that a test leaves behind in every run as failures, too."`
	Parallel int           `help:"Number of runs at a time; 0 for one per core." default:"0"`
	Shrink   time.Duration `help:"Maximum time to shrink each failure; 0 to keep failures as found." default:"20s"`
	Shard    shards.Shard  `help:"Do part I of N of the search, for windtunnel merge." placeholder:"I/N"`
	Out      string        `help:"Directory for report.html, failures and corpus." placeholder:"DIR"`
	Failures string        `help:"Directory in each package instead of testdata/failures." placeholder:"DIR"`
	Replay   string        `help:"Replay a failure file instead of searching." placeholder:"FILE"`
	Debug    bool          `help:"With --replay: run the test in the debugger dlv. Flags after -- are for dlv exec."`
	Node     string        `name:"debug-node" help:"Like --debug, for a node, with dlv attach." placeholder:"NAME"`
	Verbose  bool          `short:"v" help:"Print each failure with its stack, all steps and the passing order."`
	JSON     bool          `name:"json" help:"Print lines of JSON; other messages go to standard error."`
	servicesFlag
	inPlaceFlag
	testGoFlags
	testServers
	testGuidance
	simReports

	parsed           *kong.Context // nil if another command has made this one
	suite            search.Suite  // set by RacesCommand; Go tests otherwise
	shrinkMayOverrun bool          // shrinking may exceed its time until it has had a minimum of runs
	maxSearchTime    time.Duration // if set, the search may exceed For up to this time, to give each test its turn
}

// Help returns what --help prints besides the flags.
func (*TestCommand) Help() string {
	return "The tests need no changes. Each runs in a process of its own, with virtual time and with loopback " +
		"connections in memory. Goroutines are delayed at random, and where earlier runs had races. A failure is " +
		"reported with the delays that matter, and written to testdata/failures of its package; files there are " +
		"replayed first.\n\n" +
		"The search also runs go test -race, and does not pass unless that does.\n\n" +
		"A test on package simtest gets new seeds from the simulator instead; see docs/simulation/fuzzing.md.\n\n" +
		"Each flag of go test works, or says what to use. docs/testing/limits.md has the limits.\n\n" +
		"With --changed-since, only the packages that may differ are searched. A failure of a simulated run does not " +
		"count if that commit has it, too, and --min-searched applies only if a test has become less searchable.\n\n" +
		"Without a seed, a search continues where the last ended: what has changed, or is under-explored, comes " +
		"first. Failures that windtunnel accept has listed with a reason are no failures.\n\n" +
		exitcode.Search().Help()
}

// Run executes the command.
func (t *TestCommand) Run(c *console.Console) error {
	t.Debug = t.Debug || t.Node != ""
	if err := t.applyGoFlags(c.Ctx); err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if err := t.validate(); err != nil {
		return err
	}
	base, err := baseSeed(t.Seed, t.SeedOf)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	defer garbage.CollectLessOften(100)() // not higher: the heap holds the disks of all nodes
	if t.Types {
		t.suite = typesearch.New(t.Packages)
	}
	t.suite = cmp.Or[search.Suite](t.suite, search.GoTests{Packages: t.Packages})
	if t.Flaky != "" {
		return t.searchFlaky(c, base)
	}
	if t.Replay == "" {
		return t.search(c, base)
	}
	failure, err := resolveFailure(t.Replay)
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	t.suite = failure.suite
	if t.suite == nil {
		return t.replaySimulation(c, failure)
	}
	config := t.config(c, base)
	config.AnyFailure = true
	engine := search.New(c.Ctx, config)
	defer engine.Close()
	result, err := engine.Replay(failure.Kept, t.Packages)
	if err == nil {
		err = inconclusiveReplay(result.Other) // Other has the runs that belong to no single test.
	}
	if err == nil && result.Unfollowed { // The replay has passed, but its file no longer fits the code.
		err = errReplayDiverged
	}
	if err == nil && len(result.Findings) > 0 && result.Findings[0].Note != "" {
		err = fmt.Errorf("the replay has no verdict: %s", result.Findings[0].Note)
	}
	return t.finish(c, result, err, nil)
}

// search searches the tests of this shard, and records that in --out.
func (t *TestCommand) search(c *console.Console, base uint64) error {
	config := t.config(c, t.Shard.Base(base))
	config.Shard = t.Shard
	_, config.Simulations = t.suite.(search.GoTests)
	var err error
	if config.BaseCommit, err = t.baseCommit(c); err != nil {
		return err
	}
	if config.Simulations && !t.NoPlain {
		config.Plain = t.plainOptions()
	}
	if err := shards.CheckCoverage(t.Out); err != nil && config.Cover {
		return exitcode.With(exitcode.Usage, err)
	}
	if t.Out != "" {
		if config.Folder, err = filepath.Abs(t.Out); err == nil {
			whole := shards.Search{Command: t.suite.Traits().Command, Base: base}
			whole.Selection = config.Selection(t.Packages)
			config.Recorder, err = shards.Begin(t.Out, whole, t.Shard)
		}
		if err != nil {
			return exitcode.With(exitcode.Usage, err)
		}
	}
	engine := search.New(c.Ctx, config)
	defer engine.Close()
	result, failed := engine.Search()
	total, unwritten := config.Recorder.Finish(result.Report(), c.Ctx.Err() == nil, failed)
	if t.Out != "" {
		result.Total = &total
	}
	return t.finish(c, result, failed, unwritten)
}

// config returns the search that the flags describe.
func (t *TestCommand) config(c *console.Console, base uint64) search.Config {
	config := withOutput(search.Config{
		Pattern: t.Pattern, Without: t.Without, Changed: t.Changed, Tags: t.Tags, Args: t.Args, BuildFlags: t.Build,
		Race: t.Race, Short: t.Short, Outside: t.Outside, Leaks: t.Leaks, Debug: t.Debug, DebugNode: t.Node,
		With: t.serverConfig(), Suite: t.suite, Base: base, Resume: t.Seed == 0 && t.SeedOf == "",
		For: t.For, Seeds: t.Seeds, Parallel: t.Parallel, Shrink: t.Shrink, Guidance: t.guidanceFlags(),
		Failures: t.Failures, Overtime: t.shrinkMayOverrun, MinSearched: t.MinDone, SuiteOf: typesearch.SuiteOf,
		Verbose: t.Verbose, Tree: t.tree(c), MaxFor: t.maxSearchTime,
	}, c)
	if t.JSON {
		config.Out = config.Err
	} else if t.Test2JSON { // Tools that read test2json take each line of standard error for a build error.
		config.Out, config.Err = io.Discard, io.Discard
	}
	return config
}

// withOutput makes a search print to a console.
func withOutput(config search.Config, c *console.Console) search.Config {
	config.Out, config.Err = screen.Open(c.Out, c.Err, c.Clean)
	config.Warn = func(err error) {
		screen.Status(config.Err, "")
		c.Problem(err)
	}
	return config
}

// finish writes the reports and returns the error for the exit code. failed is why the search could not run, and
// unwritten is why some of its output could not be written.
func (t *TestCommand) finish(c *console.Console, result search.Result, failed, unwritten error) error {
	interrupted, found := c.Ctx.Err() != nil, result.Failed()
	if failed != nil && !interrupted { // include the error in the reports
		result.Problems = append(result.Problems, failed)
	}
	if slices.ContainsFunc(result.Tests, func(s search.Searchable) bool { return s.NeedsLinux }) {
		SuggestContainer(c)
	}
	if t.JSON {
		unwritten = errors.Join(unwritten, search.JSON(c.Data, result))
	} else if t.Test2JSON {
		unwritten = errors.Join(unwritten, search.WriteEvents(c.Data, result, t.Verbose, time.Now()))
	}
	if t.Replay == "" && !interrupted {
		flags := accept.Flags{Race: t.Race, Outside: t.Outside, InPlace: t.InPlace, Skip: t.Without, Build: t.Build}
		if err := accept.Remember(t.Failures, flags, result); err != nil {
			c.Problem(fmt.Errorf("accept --all will not know the failures of this search: %w", err))
		}
	}
	unwritten = errors.Join(unwritten, t.write(c, result.Report()))
	switch {
	case errors.Is(failed, search.ErrUnknownFlag):
		return exitcode.With(exitcode.Usage, errors.Join(failed, unwritten))
	case interrupted:
		return exitcode.With(exitcode.Cancelled, unwritten)
	case failed != nil && (!found || t.Debug):
		return exitcode.With(exitcode.NotStarted, errors.Join(failed, unwritten))
	case found:
		return exitcode.With(exitcode.Failed, errors.Join(failed, unwritten))
	case t.Replay == "" && result.Coverage().Percent() < t.MinDone && !result.KeepsSearchable:
		return exitcode.With(exitcode.Incomplete, errors.Join(unwritten, fmt.Errorf(
			"%d%% of the %ss were searched, fewer than --min-searched %d", result.Coverage().Percent(),
			t.suite.Traits().Noun, t.MinDone)))
	case unwritten != nil:
		return exitcode.With(exitcode.NotWritten, unwritten)
	}
	return nil
}

// validate returns an error if the flags are wrong, or if what they need is missing.
func (t *TestCommand) validate() error {
	if t.For <= 0 || t.Seeds <= 0 || t.Parallel < 0 || t.Shrink < 0 {
		return exitcode.With(
			exitcode.Usage, errors.New("--for and --seeds must be positive, --parallel and --shrink not negative"),
		)
	}
	if t.MinDone < 0 || t.MinDone > 100 {
		return exitcode.With(exitcode.Usage, fmt.Errorf("--min-searched is %d, must be a percentage", t.MinDone))
	}
	for _, pattern := range []struct{ flag, text string }{{"--run", t.Pattern}, {"--skip", t.Without}} {
		if err := gotest.CheckPattern(pattern.text); err != nil {
			return exitcode.With(exitcode.Usage, fmt.Errorf("%s: %w", pattern.flag, err))
		}
	}
	if t.suite == nil && t.Replay == "" && t.serverConfig().HasSQLite() {
		return errors.New("--with sqlite is only for windtunnel races: tests use SQLite without a flag")
	}
	if err := cmp.Or(t.validateGuidance(t.Replay != ""), t.validateServers(t.Outside), t.validatePlain()); err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	if err := gotest.CheckFailureFolder(cmp.Or(t.Failures, gotest.DefaultFailures)); err != nil {
		return exitcode.With(exitcode.Usage, fmt.Errorf("--failures: %w", err))
	}
	if t.Types && (t.Flaky != "" || t.Outside || t.serverConfig().IsSet()) {
		return exitcode.With(exitcode.Usage, errors.New("--types cannot be combined with --flaky, --outside or --with"))
	}
	if t.NoLoop && t.Flaky == "" {
		return exitcode.With(exitcode.Usage, errors.New("--no-loop needs --flaky"))
	}
	if t.Debug && t.Replay == "" {
		return exitcode.With(exitcode.Usage, errors.New("--debug and --debug-node need --replay FILE"))
	}
	if t.Debug {
		if _, err := run.FindDebugger(); err != nil {
			return exitcode.With(exitcode.NotStarted, err)
		}
	}
	err := cmp.Or(checkShard(t.Shard, t.Seed, t.SeedOf), t.checkWritable(cmp.Or(t.Out, ".")),
		t.checkInputsStay(t.Replay))
	if err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	return nil
}
