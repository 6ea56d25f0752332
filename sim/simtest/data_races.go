package simtest

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/windtunnel/windtunnel/internal/base/detector"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// raceOption remembers whether a run of a scenario has looked for data races, or would with -race.
type raceOption struct {
	isSet    atomic.Bool            // some run had data race detection enabled
	sharedAt atomic.Pointer[string] // the first line at which test code shared memory without synchronization, or nil
}

// watch returns the scenario with a body that updates r after each run.
func (r *raceOption) watch(s explore.Scenario) explore.Scenario {
	body := s.Body
	name, value := settings.DataRaces(detector.Built)
	s.Body = func(chooser choice.Chooser, keep bool) explore.Outcome {
		o := body(chooser, keep)
		if slices.Contains(o.Config, explore.Setting{Name: name, Value: value}) {
			r.isSet.Store(true)
		}
		if line := o.SharedAt; line != "" {
			r.sharedAt.CompareAndSwap(nil, &line)
		}
		return o
	}
	return s
}

// addGap adds to the account the kinds of data races that were not checked, each with its remedy.
func (r *raceOption) addGap(a *account.Account) {
	r.addGapOfBuild(a, detector.Built, testing.CoverMode() != "")
}

func (r *raceOption) addGapOfBuild(a *account.Account, hasDetector, hasCoverage bool) {
	const what = "data races between tasks"
	switch {
	case hasDetector && !r.isSet.Load():
		a.AddGap(what, "they need a World without Config.IgnoreDataRaces, on Linux")
	case !hasDetector && r.isSet.Load():
		a.AddGap(what, "run go test -race")
	case hasDetector && hasCoverage:
		a.AddGap(what+" that run the same code", "the atomic counters of -cover order them: run without -cover, too")
	}
	if line := r.sharedAt.Load(); line != nil {
		a.AddGap("data races between the tasks of the test after they share memory at "+*line,
			"access it within sim.Unwatched")
	}
}

// goTest returns the command that builds the test as it is built now.
func goTest() string {
	if detector.Built {
		return "go test -race"
	}
	return "go test"
}
