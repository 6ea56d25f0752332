package search

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/clusterhost/nodes"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/group"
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
	recorded, err := gotest.WithOf(file)
	if err != nil {
		return err
	}
	switch {
	case s.With.IsSet():
		s.With.Disturb = recorded.Disturb
	case recorded.Setup != "":
		return fmt.Errorf("a failure file does not run its setup command by itself; if you trust it, use\n"+
			"  windtunnel test --replay FILE%s", recorded.Flags())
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

// replayFlags returns those that a replay needs for its servers: none, unless they have a setup command.
func (t Config) replayFlags() string {
	if t.With.Setup == "" {
		return ""
	}
	return t.With.Flags()
}

// ErrOutside is the error for Config.Outside with servers.
var ErrOutside = errors.New("--outside cannot be combined with --with: tests could reach a real database")

// forKept returns the test with the servers for a kept failure: those of the search, with the faults of the file. It is
// not ok if the search has none: it runs no command that only a file names.
func (s *Engine) forKept(test gotest.Test, kept findings.Kept) (_ gotest.Test, ok bool) {
	recorded, err := gotest.WithOf(kept.File)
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
func describe(f *gotest.Finding, account gotest.Account, choices explore.Choices) {
	f.Describe(account)
	anomaly := account.Statements != nil && account.Statements.Anomaly != ""
	if anomaly && f.Kind == gotest.Timing && !gotest.NeedsLongDelay(choices) {
		f.Kind = gotest.WrongResult
	}
}

// skipOf returns how a whole test has skipped itself. It is not ok if it has run, or some of its subtests have.
func skipOf(test gotest.Test, e gotest.Examined) (_ nodes.Skip, ok bool) {
	top, _, _ := strings.Cut(test.Name, "/")
	for _, skip := range e.Skipped {
		if skip.Test == top && e.Found == nil {
			return skip, true
		}
	}
	return nodes.Skip{}, false
}

// skip notes a test, or a whole package, that skips itself.
func (s *Engine) skip(skipped gotest.Searchable, reason string) {
	skipped.Skipped, skipped.Reason = true, skipReason(reason)
	s.result.Tests = append(s.result.Tests, skipped)
}

func skipReason(logged string) string { return "skipped: " + cmp.Or(logged, "it gives no reason") }

// reportSkipped prints the tests and subtests that have skipped themselves: to go test, they look like successes.
func (s *Engine) reportSkipped() {
	var lines []string
	for _, one := range s.result.Tests {
		if one.Skipped {
			lines = append(lines, one.Name()+": "+one.Reason)
		}
	}
	tests := len(lines)
	for _, name := range slices.Sorted(maps.Keys(s.examined)) {
		for _, skip := range s.examined[name].Skipped {
			lines = append(lines, s.tests[name].Package.Path+"."+skip.Test+": "+skipReason(skip.Reason))
		}
	}
	if len(lines) == 0 {
		return
	}
	s.printf("%s and %s are skipped:\n", campaign.Plural(tests, "test"), campaign.Plural(len(lines)-tests, "subtest"))
	for _, line := range lines[:min(len(lines), maxExcluded)] {
		s.printf("  %s\n", line)
	}
	if len(lines) > maxExcluded {
		s.printf("  and %d more; --json and --junit list all\n", len(lines)-maxExcluded)
	}
}
