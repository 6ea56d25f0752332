package search

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// prepareServers finds the servers of the search, if it has any, and runs their setup command.
func (s *Engine) prepareServers() (err error) {
	if !s.With.IsSet() {
		return nil
	}
	if !filepath.IsAbs(s.With.Folder) {
		s.With.Folder = workingFolder()
	}
	if s.With.Setup != "" {
		fmt.Fprintf(s.Err, "running the setup command: %s\n", s.With.Setup)
	}
	if s.localhost, err = s.With.Prepare(s.ctx); err != nil {
		return err
	}
	s.printf("%v", s.localhost)
	return group.GuardTempFolders()
}

// prepareRecordedServers prepares those of a failure in a package. Flags replace them, but not their faults. Files
// travel between machines, so only a flag can name a command.
func (s *Engine) prepareRecordedServers(file explore.File, p gotest.Package) error {
	recorded, err := run.WithOf(file)
	if err != nil {
		return err
	}
	switch {
	case s.With.IsSet():
		s.With.Disturb = recorded.Disturb
	case recorded.Setup != "":
		return untrustedSetup{file: "FILE", flags: recorded.Flags()}
	case recorded.IsSet() && s.Outside:
		return ErrOutside
	default:
		s.With = recorded
	}
	if recorded.Folder != "" && s.With.Setup == recorded.Setup {
		s.With.Folder = filepath.Join(p.Folder, filepath.FromSlash(recorded.Folder))
	}
	return s.prepareServers()
}

// untrustedSetup is the error for a failure file whose setup command no flag names.
type untrustedSetup struct{ file, flags string }

func (e untrustedSetup) Error() string {
	return "a failure file does not run its setup command by itself; if you trust it, use\n" +
		"  windtunnel test --replay " + textfmt.ShellQuote(e.file) + e.flags
}

// ErrOutside is the error for Config.Outside with servers.
var ErrOutside = errors.New("--outside cannot be combined with --with: tests could reach a real database")

// forKept returns the test with the servers for a kept failure: those of the search, with the faults of the file. It is
// not ok if the search has none: it runs no command that only a file names.
func (s *Engine) forKept(test run.Test, kept findings.Kept) (_ run.Test, ok bool) {
	recorded, err := run.WithOf(kept.File)
	switch {
	case err != nil:
		s.problem(fmt.Errorf("%s: %w", kept.Path, err))
		return test, false
	case !recorded.IsSet():
		test.With = nil
	case s.localhost == nil:
		s.printf("not replayed: %s: it needs%s\n", shortPath(kept.Path), recorded.Flags())
		return test, false
	default:
		test.With = s.localhost.Disturbed(recorded.Disturb)
	}
	return test, true
}

// describe adds the account of a run to its finding. A statement takes time, so a goroutine that another one overtakes
// at a database is always delayed while timers fire: that alone does not make an anomaly a matter of timing.
func describe(f *explain.Finding, a account.Account, choices explore.Choices) {
	f.Describe(a)
	anomaly := a.Statements != nil && a.Statements.Anomaly != ""
	if anomaly && f.Kind == explain.Timing && !gotest.NeedsLongDelay(choices) {
		f.Kind = explain.WrongResult
	}
}
