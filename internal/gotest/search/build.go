package search

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/process/firewall"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// prepareOverlay writes the overlay of the toolchain of a folder, and returns the modules that it works on there.
func (s *Engine) prepareOverlay(folder string) (modules []string, err error) {
	if s.folder, err = group.TempFolder("build"); err != nil {
		return nil, err
	}
	toolchain, err := overlay.FindToolchain(s.ctx, folder)
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	s.cache = filepath.Join(cache, "windtunnel")
	if s.overlay, err = overlay.Prepare(toolchain, s.cache); err != nil {
		return nil, err
	}
	s.library = s.overlay
	return gotest.Modules(s.ctx, s.overlay, folder), nil
}

// prepare writes the overlay, and finds the packages that match patterns.
func (s *Engine) prepare(patterns []string) error {
	modules, err := s.prepareOverlay(".")
	if err != nil {
		return err
	}
	s.Race = s.Race || gotool.Defaults(s.overlay.Toolchain.Flags).Enabled("race")
	patterns = gotest.InWorkspace(workingFolder(), modules, patterns)
	if s.packages, err = gotest.Packages(s.ctx, s.overlay, ".", patterns, s.Tags); err != nil {
		return err
	}
	if len(s.packages) == 0 {
		return errors.New("these packages have no tests")
	}
	if err := firewall.Check(); err != nil && !s.Outside {
		s.Warn(fmt.Errorf("child processes and C code of the tests can reach real servers: %w", err))
	}
	if s.Changed != "" {
		hasSetup := s.With.Setup != ""
		s.packages, err = gotest.ChangedSince(s.ctx, s.overlay, ".", s.Changed, s.flags(), hasSetup, s.packages)
	}
	return err
}

// build compiles the tests of the packages that match patterns.
func (s *Engine) build(patterns []string) error {
	if err := s.prepare(patterns); err != nil || len(s.packages) == 0 {
		return err
	}
	if err := s.instrument(); err != nil {
		return err
	}
	o, err := gotest.WithPoints(s.ctx, s.overlay, ".", s.packages, s.flags(), filepath.Join(s.folder, "points"))
	if err != nil {
		return err
	}
	s.programs = &nodes.Programs{Overlay: s.overlay, Folder: s.folder, Flags: s.flags(), Building: s.sayProgram}
	started := time.Now()
	stop := s.sayBuilding()
	failed := make([]error, len(s.packages))
	build := func(i int) {
		flags := s.flags()
		if s.Debug {
			flags = append(flags, s.packages[i].DebugFlags()...)
		}
		failed[i] = s.packages[i].Build(s.ctx, o, s.folder, flags)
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
	s.printf("built the tests of %s in %v\n",
		textfmt.Plural(built, "package"), time.Since(started).Round(100*time.Millisecond))
	return nil
}

// sayBuilding prints that a long build still runs, until stop is called.
func (s *Engine) sayBuilding() (stop func()) {
	started, ticks, built := time.Now(), time.NewTicker(10*time.Second), make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		defer ticks.Stop()
		for reason := firstBuild; ; reason = "" {
			select {
			case <-ticks.C:
				fmt.Fprintf(s.Err, "%v: compiling%s\n", time.Since(started).Round(time.Second), reason)
			case <-built:
				return
			}
		}
	})
	return func() { close(built); printing.Wait() }
}

// sayProgram prints that a program is built for a node, until done is called.
func (s *Engine) sayProgram(program string) (done func(error)) {
	started, stop := time.Now(), s.sayBuilding()
	return func(err error) {
		stop()
		if err == nil {
			fmt.Fprintf(s.Err, "built %s in %v\n", program, time.Since(started).Round(100*time.Millisecond))
		}
	}
}

const firstBuild = "; the first time, that includes all dependencies and takes a minute or more"

// flags returns the flags of go test for the build.
func (t Config) flags() []string { return gotool.Build{Tags: t.Tags, Race: t.Race}.Flags() }

// test returns a test with the flags of this search, whose nodes run its programs.
func (s *Engine) test(p gotest.Package, name string) run.Test {
	test := run.Test{Package: p, Name: name, Outside: s.Outside, NodePrograms: s.programs, Assertions: &s.binaries}
	test.Plans, test.Cover, test.With = &run.Plans{}, s.counters, s.localhost
	test.LongDelays, test.Service, test.Shared = s.LongDelays, s.service, &s.shared
	if s.Without != "" { // it may name subtests
		test.Args = append(test.Args, "-test.skip="+s.Without)
	}
	if s.Short {
		test.Args = append(test.Args, "-test.short")
	}
	return test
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
