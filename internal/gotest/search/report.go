package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/base/textfmt"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest/account"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/choice"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/overlay"
)

// foundFailure is a failure of the search before it is reduced.
type foundFailure struct {
	explore.Found
	scenario string
	runs     int
	also     []string // These other tests fail at the same place of the program.
}

// add adds a test that fails at the same place. The failure with the fewest steps is the one to report.
func (f *foundFailure) add(test run.Test, found explore.Found, report explore.Report) {
	if found.Outcome.Steps >= f.Outcome.Steps {
		f.also = append(f.also, test.Name)
		return
	}
	_, name, _ := TestOf(f.scenario)
	f.also = append(f.also, name)
	f.Found, f.scenario, f.runs = found, report.Scenario, report.Runs
}

// distinct returns each failure once, the most serious kinds first. Tests that fail at the same place of the program,
// not of a test, share a failure. Known ones are counted only.
func (s *Engine) distinct(reports []explore.Report) []*foundFailure {
	var all []*foundFailure
	byPlace := map[string]*foundFailure{}
	for _, report := range reports {
		test := s.tests[report.Scenario]
		for _, found := range report.Found {
			cause := found.Outcome.Failure
			if k := s.knownAs(report.Scenario, found); k != nil {
				k.finding.Times, k.finding.Runs = found.Times, report.Runs
				continue
			}
			if explain.KindOf(cause, nil) <= explain.Leak && !verdict.InTestCode(cause) {
				place := test.Package.Path + " " + cause.Key
				if first := byPlace[place]; first != nil {
					first.add(test, found, report)
					continue
				}
				byPlace[place] = &foundFailure{Found: found, scenario: report.Scenario, runs: report.Runs}
				all = append(all, byPlace[place])
				continue
			}
			all = append(all, &foundFailure{Found: found, scenario: report.Scenario, runs: report.Runs})
		}
	}
	slices.SortStableFunc(all, func(a, b *foundFailure) int {
		kindA, kindB := explain.KindOf(a.Outcome.Failure, nil), explain.KindOf(b.Outcome.Failure, nil)
		switch { // Runs without an end take long: the others are reduced first.
		case kindA == kindB:
			return 0
		case kindA == explain.NoEnd:
			return 1
		case kindB == explain.NoEnd:
			return -1
		}
		return cmp.Compare(kindA, kindB)
	})
	return all
}

// repeatable removes the failures that did not happen again with the same seed, and prints them.
func (s *Engine) repeatable(reports []explore.Report) {
	for i, report := range reports {
		reports[i].Found = slices.DeleteFunc(slices.Clone(report.Found), func(found explore.Found) bool {
			if found.Diverged == nil {
				return false
			}
			s.printf("not counted: %s failed once, but not again with the same seed %d: it depends on more than the "+
				"schedule, such as a file or another process; try --parallel 1\n  %s: %s\n",
				report.Scenario, found.Seed, found.Outcome.Failure.Key, found.Outcome.Failure.Message)
			return true
		})
	}
}

// reportAll prints the known failures and those that the search has found. These share two thirds of the time of the
// search, to be reduced.
func (s *Engine) reportAll(reports []explore.Report) {
	s.repeatable(reports)
	found := s.distinct(reports)
	for _, k := range s.known.All() {
		if !k.passes || k.finding.Times > 0 {
			s.result.Findings = append(s.result.Findings, k.finding)
		}
	}
	slices.SortFunc(s.result.Findings, func(a, b explain.Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.File, b.File))
	})
	began := time.Now()
	var reduced []explain.Finding
	var delays []overlay.Taken // Each of these explains a failure by itself.
	for i, f := range found {
		if len(found) > 1 && s.ctx.Err() == nil {
			fmt.Fprintf(s.Err, "shrinking failure %d of %d\n", i+1, len(found))
		}
		reduced = s.addReduced(reduced, s.report(f, shareOf(s.For*2/3, time.Since(began), i, len(found)), &delays))
	}
	// Only a reduced failure shows its final kind.
	slices.SortStableFunc(reduced, func(a, b explain.Finding) int { return cmp.Compare(a.Kind, b.Kind) })
	s.result.Findings = explain.Group(s.rankGroups(append(s.result.Findings, reduced...)))
	s.printf("%s", explain.Report(s.result.Findings))
	s.list()
}

// addReduced adds a finding to those that have been reduced. Shrinking may end at another line of the same function, so
// two failures of a test can turn out to be one.
func (s *Engine) addReduced(all []explain.Finding, f explain.Finding) []explain.Finding {
	at := slices.IndexFunc(all, func(other explain.Finding) bool {
		return other.Package == f.Package && other.Test == f.Test && other.Key == f.Key
	})
	if at < 0 {
		return append(all, f)
	}
	all[at].Times += f.Times
	if f.File != "" && f.File != all[at].File {
		if err := os.Remove(f.File); err != nil {
			s.Warn(err)
		}
	}
	return all
}

// shareOf returns the time for the next failure when some of all are done. A confirmation may overdraw the share of its
// failure, as it needs a build. The later ones still get half of theirs, until the total time is spent twice.
func shareOf(total, spent time.Duration, done, all int) time.Duration {
	share := (total - spent) / time.Duration(all-done)
	if spent < 2*total {
		return max(share, total/time.Duration(2*all))
	}
	return share
}

// list prints the failures again, one a line, if there are several.
func (s *Engine) list() {
	if len(s.result.Findings) == 0 && s.programs.Err() == nil && len(s.unchecked) == 0 {
		s.printf("no failures%s\n", s.result.Coverage().caveat(s.Noun()))
	}
	if len(s.result.Findings) < 2 {
		return
	}
	s.printf("\n%s:\n", textfmt.Plural(len(s.result.Findings), "failure"))
	for i, f := range s.result.Findings {
		same := ""
		if i > 0 && f.Group != 0 && f.Group == s.result.Findings[i-1].Group {
			same = " (same delay)"
		}
		s.printf("  %s%s\n", cmp.Or(f.Title, fmt.Sprintf("%-22s  %s.%s: %s", f.Kind, f.Package, f.Test, f.Key)), same)
	}
}

func (s *Engine) explainer() explain.Explainer {
	return explain.Explainer{Overlay: s.overlay, Flags: s.flags(), Parallel: s.Parallel}
}

// reuseGrace is how far the share of a failure may be overdrawn before the delays of others are not tried either.
const reuseGrace = 15 * time.Second

// report reduces a failure within a time, writes its file and tries it with plain go test. It first tries the delays
// that explain earlier failures, and adds that of this one.
func (s *Engine) report(found *foundFailure, limit time.Duration, delays *[]overlay.Taken) explain.Finding {
	test, cause := s.tests[found.scenario], found.Outcome.Failure
	f := s.finding(test, cause, nil)
	f.Times, f.Runs, f.Also = found.Times, found.runs, found.also
	if cause.Blocked { // Its run was ended from outside: there is no file to replay.
		f.Replay = s.repeatCommand(test, found.Found)
		return f
	}
	var e explain.Explanation
	var reduced bool
	explainer := s.explainer()
	explainer.Share = max(limit, 1)
	if s.Shrink > 0 && limit > -reuseGrace {
		e, reduced = explainer.Reuse(s.ctx, test, found.Found, *delays)
	}
	limit = min(limit, s.Shrink)
	if !reduced && limit > 0 && s.ctx.Err() == nil {
		var err error
		others := s.failing.others(found.scenario, found.Found)
		e, err = explainer.Explain(s.ctx, test, found.Found, others, limit)
		if err != nil && s.ctx.Err() == nil {
			f.Remark, f.Replay = fmt.Sprintf("not shrunk: %v", err), s.repeatCommand(test, found.Found)
			return f
		}
		reduced = err == nil
	}
	if !reduced {
		e = s.unreduced(test, found.Found)
		f.Remark = "not shrunk to the delays that matter: " + s.whyNotReduced()
	} else { // Only a reduced failure shows that it depends on timing.
		f.Kind = explain.KindOf(e.Cause, e.File.Choices)
		if delay, ok := e.SingleDelay(); ok {
			*delays = append(*delays, delay)
		}
	}
	if explain.NeedsLongDelays(e.Cause, e.File.Choices) {
		f.Kind = explain.Timing
	}
	f.Test, f.Key, f.Message, f.Stack = e.Test.Name, e.Cause.Key, e.Cause.Message, e.Cause.Stack
	f.Function, f.Native = e.Cause.Function, e.Native
	describe(&f, e.Account, e.File.Choices)
	e.File.Go = s.overlay.Toolchain.Version // Another Go may have built this command.
	written := findings.Failure{File: withEvidence(test.Name, e, f)}
	if err := written.Write(s.failureFolder(test.Package), s.replayCommand); err != nil {
		s.problem(err)
	} else {
		f.File, f.Replay = written.Path, written.Story.Replay
		s.keepDisks(&f, e)
		s.writeCluster(&f, findings.Kept{Path: f.File, File: e.File}, e.Account)
	}
	if reduced && e.Account.Program != nil && e.NotTried == nil && test.With == nil {
		s.confirmProgram(&f, e)
	}
	if e.NotTried != nil {
		f.NotTried = e.NotTried.Error()
	}
	s.describeGroup(&f)
	return f
}

// keepDisks writes the disks of a cluster, as the power cuts of a failure leave them, beside its file: an ordinary
// build of the program can be started on them.
func (s *Engine) keepDisks(f *explain.Finding, e explain.Explanation) {
	if !e.Account.HasDisksToKeep() {
		return
	}
	folder := findings.Beside(f.File, ".disks")
	keep := run.Options{Chooser: choice.NewReplayer(e.File.Choices, nil), Keep: folder}
	if _, err := e.Test.Run(s.ctx, keep); err != nil {
		s.problem(fmt.Errorf("keep the disks of a failure: %w", err))
		return
	}
	if err := os.WriteFile(filepath.Join(folder, ".gitignore"), []byte("*\n"), 0o600); err != nil {
		s.problem(err) // They may be large, and follow from the failure's file.
	}
	f.Disks = shortPath(folder)
}

// writeCluster writes the space-time diagram of a cluster's failure, and the output of its nodes, beside its file.
func (s *Engine) writeCluster(f *explain.Finding, kept findings.Kept, a account.Account) {
	if a.Cluster == nil || a.Cluster.Outcome.Failure == nil {
		return
	}
	page, err := findings.Replayed{Kept: kept, Answer: *a.Cluster}.Failure(f.Replay).WritePage()
	if err != nil {
		s.Warn(err)
	} else {
		f.Page = shortPath(page)
	}
	if len(a.Log) == 0 {
		return
	}
	log := findings.Beside(kept.Path, ".log")
	if err := outfile.Write(log, a.Log.Bytes()); err != nil {
		s.Warn(fmt.Errorf("output of the nodes: %w", err))
		return
	}
	f.Log = shortPath(log)
}

// unreduced describes a failing run as it was found.
func (s *Engine) unreduced(test run.Test, found explore.Found) explain.Explanation {
	e := explain.Explanation{Test: test, Cause: found.Outcome.Failure, File: found.File}
	ctx := context.WithoutCancel(s.ctx) // After an interrupt, a single run still says what was found.
	e.Account, e.NotTried = test.Describe(ctx, found.File.Choices)
	if e.NotTried == nil {
		e.NotTried = errors.New(s.whyNotReduced())
	}
	e.Account.Delays = slices.DeleteFunc(e.Account.Delays, func(d account.Delay) bool { return d.File == "" })
	return e
}

// whyNotReduced says why a failure is reported as it was found.
func (s *Engine) whyNotReduced() string {
	switch {
	case s.ctx.Err() != nil:
		return "interrupted"
	case s.Shrink == 0:
		return "--shrink is 0"
	}
	return "no time was left; use a longer --for"
}

// confirmProgram writes the failure of a program as a plain Go test. If that does not fail, the program is tried as
// other tests are.
func (s *Engine) confirmProgram(f *explain.Finding, e explain.Explanation) {
	if f.File != "" && s.writePlain(f, e.Test, e.Account) {
		return
	}
	native, err := s.explainer().Confirm(s.ctx, e.Test, e.Account, e.Cause)
	if err != nil {
		f.NotTried = err.Error()
		return
	}
	f.Native = &native
}

// writePlain writes the failure of a program beside its file, as a test that needs only the standard library. It
// reports whether that test fails with plain go test.
func (s *Engine) writePlain(f *explain.Finding, test run.Test, a account.Account) bool {
	path := findings.Beside(f.File, "_test.go")
	if s.Folder != "" { // go test ./... must not take the folder for a package
		path = filepath.Join(s.Folder, "testdata", filepath.Base(path))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			f.NotWritten = err.Error()
			return false
		}
	}
	plain, err := s.explainer().WritePlain(s.ctx, test, a, path)
	if err != nil {
		f.NotWritten = err.Error()
		return false
	}
	plain.File = shortPath(plain.File)
	f.Plain = &plain
	return true
}
