package searchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/windtunnel/windtunnel/internal/campaign"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/sim/explore"
	"github.com/windtunnel/windtunnel/sim/story"
)

// foundFailure is a failure of the search before it is reduced.
type foundFailure struct {
	explore.Found
	scenario string
	runs     int
	also     []string // other tests that fail in the same place of the program
}

// add adds a test that fails at the same place. The failure with the fewest steps is the one to report.
func (f *foundFailure) add(test gotest.Test, found explore.Found, report explore.Report) {
	if found.Outcome.Steps >= f.Outcome.Steps {
		f.also = append(f.also, test.Name)
		return
	}
	_, name, _ := testOf(f.scenario)
	f.also = append(f.also, name)
	f.Found, f.scenario, f.runs = found, report.Scenario, report.Runs
}

// distinct returns each failure once, the most serious kinds first. Tests that fail at the same place of the program,
// not of a test, share a failure. Known ones are counted only.
func (s *testSearch) distinct(reports []explore.Report, known map[string][]knownFailure) []*foundFailure {
	var all []*foundFailure
	byPlace := map[string]*foundFailure{}
	for _, report := range reports {
		test := s.tests[report.Scenario]
		for _, found := range report.Found {
			cause := found.Outcome.Failure
			if k := findKnown(known[report.Scenario], cause); k != nil {
				k.finding.Times, k.finding.Runs = found.Times, report.Runs
				continue
			}
			if gotest.KindOf(cause, nil) <= gotest.Leak && !strings.Contains(cause.Key, "_test.go:") {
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
		kindA, kindB := gotest.KindOf(a.Outcome.Failure, nil), gotest.KindOf(b.Outcome.Failure, nil)
		switch { // runs without an end take long: the others are reduced first
		case kindA == kindB:
			return 0
		case kindA == gotest.NoEnd:
			return 1
		case kindB == gotest.NoEnd:
			return -1
		}
		return cmp.Compare(kindA, kindB)
	})
	return all
}

// repeatable removes the failures that did not happen again with the same seed, and prints them.
func (s *testSearch) repeatable(reports []explore.Report) {
	for i, report := range reports {
		reports[i].Found = slices.DeleteFunc(slices.Clone(report.Found), func(found explore.Found) bool {
			if found.Diverged == nil {
				return false
			}
			s.c.Printf("not counted: %s failed once, but not again with the same seed %d: it depends on more than the "+
				"schedule, such as a file or another process; try --parallel 1\n  %s: %s\n",
				report.Scenario, found.Seed, found.Outcome.Failure.Key, found.Outcome.Failure.Message)
			return true
		})
	}
}

// reportAll prints the known failures and those that the search has found. It begins to reduce none after two thirds of
// the time of the search: a minute of search then has its verdict within two.
func (s *testSearch) reportAll(reports []explore.Report, known map[string][]knownFailure) {
	s.repeatable(reports)
	found := s.distinct(reports, known)
	for _, failures := range known {
		for _, k := range failures {
			if !k.passes || k.finding.Times > 0 {
				s.result.Findings = append(s.result.Findings, k.finding)
			}
		}
	}
	slices.SortFunc(s.result.Findings, func(a, b gotest.Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.File, b.File))
	})
	for _, f := range s.result.Findings {
		s.c.Printf("\n%s", f.Text())
	}
	until := time.Now().Add(s.For * 2 / 3)
	var last []gotest.Finding
	for i, f := range found {
		if len(found) > 1 && s.c.Ctx.Err() == nil {
			fmt.Fprintf(s.c.Err, "reducing failure %d of %d\n", i+1, len(found))
		}
		finding := s.report(f, time.Until(until)/time.Duration(len(found)-i))
		if finding.Kind == gotest.Timing {
			last = append(last, finding) // only the reduced failure shows that it is one
			continue
		}
		s.result.Findings = append(s.result.Findings, finding)
		s.c.Printf("\n%s", finding.Text())
	}
	for _, finding := range last {
		s.result.Findings = append(s.result.Findings, finding)
		s.c.Printf("\n%s", finding.Text())
	}
	s.list()
}

// list prints the failures again, one a line, if there are several.
func (s *testSearch) list() {
	if len(s.result.Findings) == 0 {
		s.c.Printf("no failures%s\n", s.result.Coverage().Caveat())
	}
	if len(s.result.Findings) < 2 {
		return
	}
	s.c.Printf("\n%s:\n", campaign.Plural(len(s.result.Findings), "failure"))
	for _, f := range s.result.Findings {
		s.c.Printf("  %-22s  %s.%s: %s\n", f.Kind, f.Package, f.Test, f.Key)
	}
}

// report reduces a failure within a time, writes its file and tries it with plain go test.
func (s *testSearch) report(found *foundFailure, limit time.Duration) gotest.Finding {
	test, cause := s.tests[found.scenario], found.Outcome.Failure
	f := s.finding(test, cause, nil)
	f.Times, f.Runs, f.Also = found.Times, found.runs, found.also
	if cause.Blocked { // its run was ended from outside: there is no file to replay
		f.Replay = s.seedCommand(test, found.Seed)
		return f
	}
	e := gotest.Explanation{Test: test, Cause: cause, File: found.File}
	limit = min(limit, s.Shrink)
	reduced := limit > 0 && s.c.Ctx.Err() == nil
	if reduced {
		var err error
		explainer := gotest.Explainer{Overlay: s.overlay, Flags: s.flags(), Parallel: s.Parallel}
		e, err = explainer.Explain(s.c.Ctx, test, found.Found, s.failing.others(found.scenario, found.Found), limit)
		if err != nil && s.c.Ctx.Err() == nil {
			f.Remark, f.Replay = fmt.Sprintf("not reduced: %v", err), s.seedCommand(test, found.Seed)
			return f
		}
		reduced = err == nil
	}
	if !reduced {
		e = s.unreduced(test, found.Found)
		f.Remark = "not reduced to the delays that matter: " + s.whyNotReduced()
	} else { // only a reduced failure shows that it depends on timing
		f.Kind = gotest.KindOf(e.Cause, e.File.Choices)
	}
	f.Test, f.Key, f.Message, f.Stack = e.Test.Name, e.Cause.Key, e.Cause.Message, e.Cause.Stack
	f.Held, f.Machines, f.Steps, f.Native = e.Account.Held, e.Account.Machines, e.Account.Steps, e.Native
	path, err := e.File.Write(test.Package.FailureFolder(workingFolder()))
	if err != nil {
		s.problem(fmt.Errorf("failure file: %w", err))
	} else {
		f.File, f.Replay = path, s.replayCommand(path)
		s.keepDisks(&f, e)
		s.drawCluster(&f, e.File, e.Account)
	}
	if reduced && gotest.OfProgram(e.Cause) && e.NotTried == nil {
		s.confirmProgram(&f, e)
	}
	if e.NotTried != nil {
		f.NotTried = e.NotTried.Error()
	}
	return f
}

// keepDisks writes the disks of a cluster, as the power cuts of a failure leave them, beside its file: an ordinary
// build of the program can be started on them.
func (s *testSearch) keepDisks(f *gotest.Finding, e gotest.Explanation) {
	if !e.Account.LosesPower() {
		return
	}
	folder := strings.TrimSuffix(f.File, ".json") + ".disks"
	if err := e.Test.KeepDisks(s.c.Ctx, e.File.Choices, folder); err != nil {
		s.problem(fmt.Errorf("keep the disks of a failure: %w", err))
		return
	}
	if err := os.WriteFile(filepath.Join(folder, ".gitignore"), []byte("*\n"), 0o600); err != nil {
		s.problem(err) // they may be large, and follow from the failure's file
	}
	f.Disks = shortPath(folder)
}

// drawCluster writes the space-time diagram of a cluster's failure beside its file.
func (s *testSearch) drawCluster(f *gotest.Finding, file explore.File, account gotest.Account) {
	if account.Cluster == nil || account.Cluster.Outcome.Failure == nil {
		return
	}
	page := pendingFile{path: strings.TrimSuffix(f.File, ".json") + ".html"}
	if err := page.write(story.OfReplay(file, *account.Cluster, f.Replay), file); err != nil {
		s.c.Problem(fmt.Errorf("picture: %w", err))
		return
	}
	f.Page = shortPath(page.path)
}

// unreduced describes a failing run as it was found.
func (s *testSearch) unreduced(test gotest.Test, found explore.Found) gotest.Explanation {
	e := gotest.Explanation{Test: test, Cause: found.Outcome.Failure, File: found.File}
	ctx := context.WithoutCancel(s.c.Ctx) // after an interrupt, a single run still says what was found
	if e.Account, e.NotTried = test.Describe(ctx, found.File.Choices); e.NotTried == nil {
		e.NotTried = errors.New(s.whyNotReduced())
	}
	e.Account.Held = slices.DeleteFunc(e.Account.Held, func(h gotest.Held) bool { return h.File == "" })
	return e
}

// whyNotReduced says why a failure is reported as it was found.
func (s *testSearch) whyNotReduced() string {
	switch {
	case s.c.Ctx.Err() != nil:
		return "interrupted"
	case s.Shrink == 0:
		return "--shrink is 0"
	}
	return "no time was left; use a longer --for"
}

// confirmProgram writes the failure of a program as a plain Go test. If that does not fail, the program is tried as
// other tests are.
func (s *testSearch) confirmProgram(f *gotest.Finding, e gotest.Explanation) {
	if f.File != "" && s.writePlain(f, e.Test, e.Cause, e.Account) {
		return
	}
	native, err := e.Test.Confirm(s.c.Ctx, s.overlay, e.Account, e.Cause, s.flags())
	if err != nil {
		f.NotTried = err.Error()
		return
	}
	f.Native = &native
}

// writePlain writes the failure of a program beside its file, as a test that needs only the standard library. It
// reports whether that test fails with plain go test.
func (s *testSearch) writePlain(
	f *gotest.Finding, test gotest.Test, cause *explore.Failure, account gotest.Account,
) bool {
	path := strings.TrimSuffix(f.File, ".json") + "_test.go"
	plain, err := test.WritePlain(s.c.Ctx, s.overlay, account, cause, s.flags(), path)
	if err != nil {
		f.NotWritten = err.Error()
		return false
	}
	plain.File = shortPath(plain.File)
	f.Plain = &plain
	return true
}
