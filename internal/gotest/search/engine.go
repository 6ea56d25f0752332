package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/assertions"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// Config says what is searched, and for how long.
type Config struct {
	Pattern, Without string // as -run and -skip of go test
	Changed          string // a git commit: only tests that may differ since then; empty: all
	Tags             string
	Race, Short      bool
	Outside          bool   // connections to other machines are allowed
	Leaks            bool   // goroutines that every run leaves behind are failures
	Debug            bool   // build for a debugger
	DebugNode        string // with Debug: the node that runs in it; empty: the test does

	With run.With // the servers on localhost

	Base     uint64 // seed
	Resume   bool   // continue where earlier searches have ended; otherwise Base decides all runs
	For      time.Duration
	Seeds    int           // maximum number of runs of each test
	Parallel int           // 0: one run per core
	Shrink   time.Duration // for each failure; 0: it stays as found
	Guidance

	Shard    shards.Shard     // decides which of the tests are searched; Base is that of the shard
	Folder   string           // for new failure files, absolute; empty: testdata/failures of each package
	Recorder *shards.Recorder // of Folder; nil without one

	Out  io.Writer   // for results
	Err  io.Writer   // for progress
	Warn func(error) // for problems after which the search continues
}

// Engine is one search, or one replay.
type Engine struct {
	Config
	ctx          context.Context
	folder       string // for binaries
	overlay      overlay.Overlay
	packages     []gotest.Package
	tests        map[string]run.Test // by the name of their scenario
	examined     map[string]run.Baseline
	programs     *nodes.Programs // that tests start on nodes
	binaries     assertions.Binaries
	tally        assertions.Tally
	cache        string            // the folder for what calls share
	memory       map[string]Memory // of earlier calls, by package
	known        findings.ByCause[knownFailure]
	failing      failingRuns
	reports      []explore.Report // of the tests that have been searched
	runs         int              // of these reports
	earlier      map[string]int   // the runs that earlier calls have given to each test
	unchecked    []string         // tests that could not run, and that go test skips
	began        time.Time        // of the time that For limits
	built        time.Duration    // what the programs of nodes had taken by then
	triedPlainly int              // see maxPlain
	early        []string         // failure files that were written before they were shrunk
	result       Result
	learning

	localhost *run.Localhost // nil without Config.With
}

// New returns an engine that stops early when ctx ends. Close it after use.
func New(ctx context.Context, config Config) *Engine {
	return &Engine{
		Config: config, ctx: ctx, programs: &nodes.Programs{},
		tests: map[string]run.Test{}, examined: map[string]run.Baseline{}, earlier: map[string]int{},
	}
}

// Close removes the binaries that the engine has built.
func (s *Engine) Close() {
	_ = os.RemoveAll(s.folder) // it is a temporary folder, or there is none
}

// Search builds, examines and searches the tests of packages, and prints the failures. An error means that some or all
// could not run. The result has what is known, also after an error.
func (s *Engine) Search(packages []string) (Result, error) {
	err := s.searchAll(packages)
	s.result.setStatuses()
	return s.result, errors.Join(err, s.programsErr())
}

func (s *Engine) searchAll(packages []string) error {
	if err := s.prepareServers(); err != nil { // before the build, which takes longer
		return err
	}
	if err := s.build(packages); err != nil {
		return err
	}
	if len(s.packages) == 0 {
		s.printf("no test can differ since %s\n", s.Changed)
		return nil
	}
	return s.searchBuilt(s.replayKept)
}

// searchBuilt searches the packages that have been built. replayKept replays their own failure files.
func (s *Engine) searchBuilt(replayKept func([]run.Test)) error {
	all, err := s.listTests()
	if err != nil {
		s.reportSkipped()
		return err
	}
	if err := s.useFolder(all); err != nil {
		return err
	}
	s.recordRemoved(all)
	if s.Shard.Count() > 1 {
		own := shards.Share(s.Shard, all)
		s.printf("shard %v: %d of %s\n", s.Shard, len(own), campaign.Plural(len(all), "test"))
		all = own
	}
	s.recall()
	replayKept(all)
	s.replayFolder(all)
	if err := s.searchTests(all); err != nil {
		return err
	}
	return s.conclude()
}

// programsErr returns an error if the program of a node does not build.
func (s *Engine) programsErr() error {
	if err := s.programs.Err(); err != nil {
		return fmt.Errorf("the program of a node does not build: %w", err)
	}
	return nil
}

func (s *Engine) printf(format string, args ...any) { fmt.Fprintf(s.Out, format, args...) }
