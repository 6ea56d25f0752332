package search

import (
	"errors"
	"fmt"

	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// SearchAgain is like Search for the test of a failure file, with the flags that the file keeps or implies: servers,
// faults, the race detector, leaks and long delays. It replays only the files in Config.Folder, so each finding is a
// failure that has happened now.
func (s *Engine) SearchAgain(file explore.File) (Result, error) {
	_, name, _ := TestOf(file.Scenario)
	cause := verdict.CauseOf(file)
	s.Pattern = gotest.PatternOf(name)
	s.Leaks = s.Leaks || verdict.SymptomOf(cause) == verdict.Leak
	s.LongDelays = s.LongDelays || explain.NeedsLongDelays(cause, file.Choices)
	err := s.prepareRecorded(file)
	if err == nil {
		err = s.searchBuilt(func([]run.Test) {})
	}
	s.result.setStatuses()
	return s.result, errors.Join(err, s.programsErr())
}

// prepareRecorded builds the package of a failure file, and prepares its servers.
func (s *Engine) prepareRecorded(file explore.File) error {
	path, _, _ := TestOf(file.Scenario)
	s.Race, s.Changed = s.Race || verdict.IsRace(file), ""
	if err := s.build([]string{path}); err != nil {
		return err
	}
	if problem := s.packages[0].Problem; problem != "" {
		return fmt.Errorf("%s: %s", path, problem)
	}
	return s.prepareRecordedServers(file, s.packages[0])
}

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
