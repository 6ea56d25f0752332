package explain

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/search/gotest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// PlainBuilds caches the test binaries that RunPlainly builds, one for each package. The zero value is ready to use.
type PlainBuilds struct{ byPackage map[string]plainBinary }

// PlainControl describes the control runs for a test that fails in every simulated run. They use plain go test, to show
// whether the test also fails without the simulation.
type PlainControl struct {
	Test    run.Test
	Failure *explore.Failure // the failure of the simulated runs
	Earlier []string         // the tests that run before Test in each process
	Builds  *PlainBuilds
	Folder  string // where to build a binary that Builds lacks; the caller removes the folder
}

// These constants bound the number and the duration of control runs. A test that fails in one run of five passes
// minControlRuns runs with a probability of 1 %, and a test that fails in one run of twenty passes maxControlRuns runs
// with a probability of 0.6 %. nativeTimeout is the time limit of one run with plain go test.
const (
	minControlRuns, maxControlRuns = 20, 100

	controlFor    = 3 * time.Second                // After this time, minControlRuns are enough.
	maxControlFor = minControlRuns * nativeTimeout // After this time, RunPlainly gives up.
)

// RunPlainly repeats a test with plain go test until it fails, or until it has passed often enough to tell that it is
// not flaky. An error means that the runs show neither.
func (x Explainer) RunPlainly(ctx context.Context, c PlainControl) (rate settings.Rate, _ error) {
	built, err := x.buildOnce(ctx, c)
	if err != nil {
		return rate, err
	}
	t, began := c.Test, time.Now()
	t.Timeout = nativeTimeout
	if len(c.Earlier) > 0 {
		t.Name, t.Timeout = gotest.GroupOf(append(slices.Clip(c.Earlier), t.Name)...), 4*nativeTimeout
		t.Args = append(slices.Clip(t.Args), "-test.v")
	}
	for rate.Runs < minControlRuns || rate.Runs < maxControlRuns && time.Since(began) < controlFor {
		plain := built.run(ctx, t, nil)
		rate.Runs++
		says := func(start string) bool { return strings.Contains(plain.Output, start) }
		switch name := c.Test.Name; {
		case built.refused != nil:
			return rate, built.refused
		case plain.TimedOut, time.Since(began) > maxControlFor:
			return rate, errors.New("plain go test takes too long")
		case plain.Passed, len(c.Earlier) > 0 && says("--- PASS: "+name+" ("):
		case len(c.Earlier) > 0 && !says("=== RUN   "+name+"\n"):
			return rate, errors.New("an earlier test ends the process")
		default:
			rate.Failed++
			return rate, nil
		}
	}
	if len(c.Earlier) == 0 && c.Failure != nil && built.failsWhenWarm(ctx, t, c.Failure) {
		return settings.Rate{Failed: 1, Runs: rate.Runs + 1}, nil
	}
	return rate, ctx.Err()
}

// failsWhenWarm reports whether the test fails with cause when one process repeats it. Repetitions run faster than the
// first run. Other failures do not count, because a correct test may be unable to run twice in a process.
func (n *plainBinary) failsWhenWarm(ctx context.Context, t run.Test, cause *explore.Failure) bool {
	t.Args = append(slices.Clip(t.Args), fmt.Sprint("-test.count=", maxControlRuns), "-test.failfast")
	t.Timeout = controlFor
	plain := n.run(ctx, t, nil)
	return !plain.TimedOut && plain.Shows(t.Package, cause, nil)
}

// buildOnce returns the plain binary of the control's package.
func (x Explainer) buildOnce(ctx context.Context, c PlainControl) (plainBinary, error) {
	built, ok := c.Builds.byPackage[c.Test.Package.Path]
	if err := cannotIsolate(c.Test); ok || err != nil {
		return built, err
	}
	folder, err := os.MkdirTemp(c.Folder, "native-")
	if err != nil {
		return built, err
	}
	if built, err = x.buildNative(ctx, c.Test.Package, folder, nil, nil); err != nil {
		return built, err
	}
	if c.Builds.byPackage == nil {
		c.Builds.byPackage = map[string]plainBinary{}
	}
	c.Builds.byPackage[c.Test.Package.Path] = built
	return built, nil
}
