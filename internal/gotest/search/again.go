package search

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/windtunnel/windtunnel/internal/findings/evidence"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/internal/races/journey"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// Open builds the package of a failure file, and prepares its servers. It does nothing if it has done so before.
func (s *Engine) Open(file explore.File) error {
	if s.packages != nil {
		return nil
	}
	path, _, _ := TestOf(file.Scenario)
	s.Race, s.Changed = s.Race || verdict.IsRace(file), ""
	if _, _, isGroup := journey.GroupOf(file.Scenario); isGroup {
		return s.openRaces(file)
	}
	if err := s.build([]string{path}); err != nil {
		return err
	}
	if problem := s.packages[0].Problem; problem != "" {
		return fmt.Errorf("%s: %s", path, problem)
	}
	return s.prepareRecordedServers(file, s.packages[0])
}

// Round is one of several searches of the test of a failure file.
type Round struct {
	Base   uint64
	Seeds  int
	For    time.Duration
	Folder string // It gets the failure files, and may have a corpus.
	// Until, if it is set, ends the search at the first failure for which it returns true.
	Until func(*explore.Failure) bool
}

// SearchAgain is like Search for the test of the file that Open has built, with the flags that the file keeps or
// implies: servers, faults, the race detector, leaks and long delays. It knows nothing of earlier calls, and replays
// none of the package's failure files, so each finding is a failure that has happened now.
func (s *Engine) SearchAgain(file explore.File, round Round) (Result, error) {
	_, name, _ := TestOf(file.Scenario)
	cause, config := verdict.CauseOf(file), s.Config
	config.Pattern = gotest.PatternOf(cmp.Or(evidence.RatedTest(file), name))
	config.Leaks = s.Leaks || verdict.SymptomOf(cause) == verdict.Leak
	config.LongDelays = s.LongDelays || explain.NeedsLongDelays(cause, file.Choices)
	config.Base, config.Seeds, config.For, config.Folder = round.Base, round.Seeds, round.For, round.Folder
	next := New(s.ctx, config)
	next.overlay, next.packages, next.programs, next.cache = s.overlay, s.packages, s.programs, s.cache
	next.counters, next.localhost, next.service, next.until = s.counters, s.localhost, s.service, round.Until
	err := next.searchBuilt(func([]run.Test) {})
	next.result.setStatuses()
	return next.result, errors.Join(err, s.programsErr())
}

// Reached reports for each line of Config.Watch whether a run has reached it.
func (s *Engine) Reached() []bool { return s.counters.Reached() }

// HadKey reports whether a released version, which derived keys from the output of tests, may have given a key to a
// finding of SearchAgain. It replays the file of the finding.
func (s *Engine) HadKey(f explain.Finding, key string) bool {
	file, err := explore.ReadFile(f.File)
	if err != nil {
		return false
	}
	test, file := s.test(s.packages[0], f.Test).ForReplay(s.ctx, file)
	r, err := test.Run(s.ctx, run.Options{Chooser: choice.NewReplayer(file.Choices, nil)})
	return err == nil && r.Failure != nil && (r.HadKey(key) || verdict.Logged(r.Output, key))
}
