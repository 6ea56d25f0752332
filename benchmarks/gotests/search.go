package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/windtunnel/windtunnel/internal/abi/assertions"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// verdict says in which run a test showed its bug, and how. Run 0 means that it did not, and how says why.
type verdict struct {
	run int
	how string
}

func (v verdict) String() string {
	if v.run == 0 {
		return v.how
	}
	return fmt.Sprintf("%d: %s", v.run, v.how)
}

const notFound = "not found"

// withoutDelays is the verdict on a test that fails before it is searched.
var withoutDelays = verdict{1, "without delays"}

// builtModule is a module whose tests are built as windtunnel test builds them.
type builtModule struct {
	folder   string
	scratch  string // for binaries
	overlay  overlay.Overlay
	programs *nodes.Programs
}

// openModule prepares the module in a folder for seeded builds, which go to another folder.
func openModule(ctx context.Context, folder, scratch string) (*builtModule, error) {
	toolchain, err := overlay.FindToolchain(ctx, folder)
	if err != nil {
		return nil, err
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	o, err := overlay.Prepare(toolchain, filepath.Join(cache, "windtunnel"))
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(scratch, 0o755); err != nil {
		return nil, err
	}
	if o, err = o.ForModule(folder, filepath.Join(scratch, "overlay")); err != nil {
		return nil, err
	}
	return &builtModule{folder, scratch, o, &nodes.Programs{Overlay: o, Folder: scratch}}, nil
}

// build compiles the tests of the package in a folder of the module.
func (m *builtModule) build(ctx context.Context, name string, flags ...string) (gotest.Package, error) {
	packages, err := gotest.Packages(ctx, m.overlay, m.folder, []string{"./" + name}, "")
	if err != nil {
		return gotest.Package{}, err
	}
	if len(packages) != 1 {
		return gotest.Package{}, fmt.Errorf("%s has no tests", name)
	}
	p := packages[0]
	if err := p.Build(ctx, m.overlay, m.scratch, flags); err != nil {
		return p, err
	}
	if p.Problem != "" {
		return p, errors.New(p.Problem)
	}
	return p, nil
}

// maxRun is how long the run without delays may take before it counts as one that does not end.
const maxRun = 15 * time.Second

// firstFailure searches a test as windtunnel test does with --leaks, until its first failure. Runs are counted as that
// command counts them: without those that examine the test.
func (m *builtModule) firstFailure(ctx context.Context, p gotest.Package, name string, s search.Campaign) verdict {
	test := run.Test{Package: p, Name: name, NodePrograms: m.programs, Assertions: &assertions.Binaries{}}
	e := test.Examine(ctx, maxRun)
	if e.Obstacle == run.AlwaysFails || e.Found != nil || !e.EndsAll && !e.Cluster {
		return withoutDelays
	} else if e.Problem != "" {
		return verdict{how: e.Problem}
	}
	searching, stop := context.WithCancel(ctx)
	defer stop()
	v := verdict{how: notFound}
	s.For, s.Parallel = 24*time.Hour, 1
	s.NewFailure = func(_ string, found explore.Found) {
		if v.run == 0 {
			v = verdict{found.Index + 1, found.Outcome.Failure.Key}
		}
		stop()
	}
	reports, err := s.Explore(searching, []search.Searched{{Test: e.Configure(test), Took: e.Took, Alone: e.Alone}})
	switch err = errors.Join(err, ctx.Err()); {
	case v.run > 0:
	case err != nil:
		v.how = err.Error()
	case len(reports[0].Unknown) > 0:
		v.how = reports[0].Unknown[0]
	case reports[0].Diverged != nil:
		v.how = "two runs with one seed were different"
	}
	return v
}
