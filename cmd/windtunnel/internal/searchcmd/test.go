package searchcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/cmd/windtunnel/internal/console"
	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/exitcode"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// TestCommand searches ordinary Go tests for schedules under which they fail.
type TestCommand struct {
	Packages []string      `arg:"" optional:"" help:"Packages, as for go test; that of this directory by default."`
	Pattern  string        `name:"run" help:"Tests to run, as for go test." placeholder:"REGEXP" default:"."`
	For      time.Duration `help:"How long to search, in all." default:"1m"`
	Seeds    int           `help:"Stop after this number of runs of each test." default:"1000"`
	Seed     uint64        `help:"Base seed; random by default. It is printed." xor:"seed"`
	SeedOf   string        `help:"Git commit as the base seed; 12 or more digits." placeholder:"COMMIT" xor:"seed"`
	Changed  string        `name:"changed-since" help:"Only what may differ since a git commit." placeholder:"COMMIT"`
	MinDone  int           `name:"min-searched" help:"Fail with 4 if fewer tests were searched." placeholder:"PERCENT"`
	Race     bool          `help:"Build with the race detector."`
	Tags     string        `help:"Build tags, as for go test." placeholder:"TAGS"`
	Without  string        `name:"skip" help:"Tests to leave out, as for go test." placeholder:"REGEXP"`
	Short    bool          `help:"Run the tests with -short."`
	Outside  bool          `help:"Allow connections to other machines and processes, refused by default."`
	Leaks    bool          `help:"Report goroutines that a test leaves behind in every run as failures, too."`
	Parallel int           `help:"Number of runs at a time; 0 for one per core." default:"0"`
	Shrink   time.Duration `help:"Maximum time to shrink each failure; 0 to keep failures as found." default:"20s"`
	Replay   string        `help:"Replay a failure file instead of searching." placeholder:"FILE"`
	Debug    bool          `help:"With --replay: run the test in the debugger dlv. Flags after -- are for dlv exec."`
	JSON     bool          `name:"json" help:"Print lines of JSON; other messages go to standard error."`
	simReports
}

// Help returns what --help prints besides the flags.
func (*TestCommand) Help() string {
	return "The tests need no changes. Each runs in a process of its own, with virtual time and with loopback " +
		"connections in memory. The seed of a run decides which goroutines are delayed, and where. A failure is " +
		"reported with the delays that matter, and written to testdata/failures of its package; files there are " +
		"replayed first.\n\n" +
		"Tests need Linux, and no -cover, -bench or -fuzz. docs/testing/go-tests.md has the limits.\n\n" +
		"Without a seed, a search continues where the last ended: what has changed, or was hardly searched, comes " +
		"first. Failures that testdata/failures/accepted.yaml lists with a reason are no failures.\n\n" +
		"Exit codes: 0 no failure, 1 a failure, 2 wrong usage, 3 could not run, 4 fewer tests were searched than " +
		"--min-searched asks for, 130 interrupted.\n"
}

// testSearch is one call of the command.
type testSearch struct {
	*TestCommand
	c        *console.Console // its out is standard error with --json
	base     uint64           // seed
	overlay  overlay.Overlay
	packages []gotest.Package
	tests    map[string]gotest.Test // by the name of their scenario
	examined map[string]gotest.Examined
	programs *nodes.Programs // that tests start on nodes
	binaries assertions.Binaries
	tally    assertions.Tally
	cache    string                   // the folder for what calls share
	memory   map[string]gotest.Memory // of earlier calls, by package
	failing  failingRuns
	atOnce   []explore.Report // of tests whose failure needs no delay
	spent    time.Duration    // of For, to examine the tests
	result   gotest.Result
}

// Run executes the command.
func (t *TestCommand) Run(c *console.Console) error {
	if err := t.validate(); err != nil {
		return err
	}
	binaries, err := os.MkdirTemp("", "windtunnel-")
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	defer os.RemoveAll(binaries)
	s := &testSearch{TestCommand: t, c: c, base: t.Seed}
	s.tests, s.examined = map[string]gotest.Test{}, map[string]gotest.Examined{}
	if t.SeedOf != "" {
		if s.base, err = seedOf(t.SeedOf); err != nil {
			return exitcode.With(exitcode.Usage, err)
		}
	}
	for s.base == 0 {
		s.base = randomSeed()
	}
	if t.JSON {
		people := *c
		people.Out = c.Err
		s.c = &people
	}
	if t.Replay != "" {
		err = s.replay(binaries)
	} else {
		err = s.searchAll(binaries)
	}
	wrong := (*exitcode.Error)(nil)
	if errors.As(err, &wrong) && wrong.Code == exitcode.Usage {
		return err
	}
	if err != nil && c.Ctx.Err() == nil { // a reader of the reports must learn of it, too
		s.result.Problems = append(s.result.Problems, err)
	}
	unwritten := s.write(c)
	switch {
	case err != nil && c.Ctx.Err() == nil:
		return errors.Join(err, unwritten)
	case c.Ctx.Err() != nil:
		return exitcode.With(exitcode.Cancelled, unwritten)
	case s.result.Failed():
		return exitcode.With(exitcode.Failed, unwritten)
	case t.Replay == "" && s.result.Coverage().Percent() < t.MinDone:
		return exitcode.With(exitcode.Incomplete, errors.Join(unwritten, fmt.Errorf(
			"%d%% of the tests were searched, fewer than --min-searched %d", s.result.Coverage().Percent(), t.MinDone)))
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
	if t.Debug && t.Replay == "" {
		return exitcode.With(exitcode.Usage, errors.New("--debug needs --replay FILE"))
	}
	if t.Debug {
		if _, err := gotest.FindDebugger(); err != nil {
			return exitcode.With(exitcode.NotStarted, err)
		}
	}
	if err := t.writable("."); err != nil {
		return exitcode.With(exitcode.Usage, err)
	}
	return nil
}

// searchAll builds, examines and searches the tests, and prints the failures.
func (s *testSearch) searchAll(binaries string) error {
	if err := s.build(binaries, s.Packages); err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	if len(s.packages) == 0 {
		s.c.Printf("no test can differ since %s\n", s.Changed)
		return nil
	}
	all, err := s.listTests()
	if err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	s.recall()
	known := s.replayKept(all)
	searched := s.examine(all)
	if len(searched)+len(known)+len(s.atOnce) == 0 && s.c.Ctx.Err() == nil {
		return exitcode.With(exitcode.NotStarted, errors.New("none of these tests can be searched"))
	}
	if err := s.search(searched, known); err != nil {
		return exitcode.With(exitcode.NotStarted, err)
	}
	return nil
}

// write prints the result as JSON and as annotations, and writes the reports.
func (s *testSearch) write(c *console.Console) error {
	var unwritten error
	if s.JSON {
		unwritten = gotest.JSON(c.Data, s.result)
	}
	if s.GitHub {
		gotest.Annotations(c.Err, s.result)
	}
	return errors.Join(unwritten,
		writeReport(s.JUnit, s.result, gotest.JUnit), writeReport(s.Summary, s.result, gotest.Markdown))
}

// build compiles the tests of the packages that match patterns.
func (s *testSearch) build(binaries string, patterns []string) error {
	toolchain, err := overlay.FindToolchain(s.c.Ctx, ".")
	if err != nil {
		return err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	s.cache = filepath.Join(cache, "windtunnel")
	if s.overlay, err = overlay.Prepare(toolchain, s.cache); err != nil {
		return err
	}
	modules := gotest.Modules(s.c.Ctx, s.overlay, ".")
	patterns = gotest.InWorkspace(workingFolder(), modules, patterns)
	for i, module := range modules {
		scratch := filepath.Join(binaries, fmt.Sprintf("overlay%d", i))
		if s.overlay, err = s.overlay.ForModule(module, scratch); err != nil {
			return err
		}
	}
	if s.packages, err = gotest.Packages(s.c.Ctx, s.overlay, ".", patterns, s.Tags); err != nil {
		return err
	}
	if len(s.packages) == 0 {
		return errors.New("these packages have no tests")
	}
	if s.Changed != "" && s.Replay == "" {
		s.packages, err = gotest.ChangedSince(s.c.Ctx, s.overlay, ".", s.Changed, s.Tags, s.packages)
		if err != nil || len(s.packages) == 0 {
			return err
		}
	}
	s.programs = &nodes.Programs{Overlay: s.overlay, Folder: binaries, Flags: s.flags(), Building: s.sayProgram}
	started := time.Now()
	stop := s.sayBuilding()
	failed := make([]error, len(s.packages))
	build := func(i int) {
		flags := s.flags()
		if s.Debug {
			flags = append(flags, s.packages[i].DebugFlags()...)
		}
		failed[i] = s.packages[i].Build(s.c.Ctx, s.overlay, binaries, flags)
	}
	build(0) // the others find the standard library compiled
	inParallel(s.Parallel, len(s.packages)-1, func(i int) { build(i + 1) })
	stop()
	if err := errors.Join(failed...); err != nil {
		return err
	}
	built := 0
	for _, p := range s.packages {
		if p.Binary != "" {
			built++
		}
	}
	s.c.Printf("built the tests of %s in %v\n",
		campaign.Plural(built, "package"), time.Since(started).Round(100*time.Millisecond))
	return nil
}

// sayBuilding prints that a long build still runs, until stop is called.
func (s *testSearch) sayBuilding() (stop func()) {
	started, ticks, built := time.Now(), time.NewTicker(10*time.Second), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		defer ticks.Stop()
		for reason := firstBuild; ; reason = "" {
			select {
			case <-ticks.C:
				fmt.Fprintf(s.c.Err, "%v: compiling%s\n", time.Since(started).Round(time.Second), reason)
			case <-built:
				return
			}
		}
	})
	return func() { close(built); printing.Wait() }
}

// sayProgram prints that a program is built for a node, until built is called.
func (s *testSearch) sayProgram(program string) (built func()) {
	started, stop := time.Now(), s.sayBuilding()
	return func() {
		stop()
		fmt.Fprintf(s.c.Err, "built %s in %v\n", program, time.Since(started).Round(100*time.Millisecond))
	}
}

const firstBuild = "; the first time, that includes the standard library and takes a minute or more"

// flags returns the flags of go test for the build.
func (t *TestCommand) flags() []string {
	flags := []string{"-tags=" + t.Tags}
	if t.Race {
		flags = append(flags, "-race")
	}
	return flags
}

// test returns a test with the flags of this call.
func (t *TestCommand) test(p gotest.Package, name string) gotest.Test {
	test := gotest.Test{Package: p, Name: name, Outside: t.Outside}
	if t.Without != "" { // it may name subtests
		test.Args = append(test.Args, "-test.skip="+t.Without)
	}
	if t.Short {
		test.Args = append(test.Args, "-test.short")
	}
	return test
}

// test returns a test with the flags of this call, whose nodes run the programs of this search.
func (s *testSearch) test(p gotest.Package, name string) gotest.Test {
	test := s.TestCommand.test(p, name)
	test.Servers, test.Assertions = s.programs, &s.binaries
	return test
}

// GoTestFlags returns the arguments with the flags of go test as this command spells them: -run X as --run X.
func GoTestFlags(args []string) []string {
	if len(args) == 0 || args[0] != "test" {
		return args
	}
	spelled := slices.Clone(args)
	for i, arg := range spelled {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "-"), "=")
		if strings.HasPrefix(arg, "-") && slices.Contains([]string{"run", "skip", "race", "tags", "short"}, name) {
			spelled[i] = "-" + arg
		}
	}
	return spelled
}

func workingFolder() string {
	folder, err := os.Getwd()
	if err != nil {
		return "."
	}
	return folder
}

// inParallel calls do for 0 to n-1, several at a time; 0 means one per core.
func inParallel(workers, n int, do func(int)) {
	if workers == 0 {
		workers = runtime.GOMAXPROCS(0)
	}
	var running sync.WaitGroup
	free := make(chan struct{}, workers)
	for i := range n {
		free <- struct{}{}
		running.Go(func() {
			do(i)
			<-free
		})
	}
	running.Wait()
}
