package search

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/windtunnel/windtunnel/internal/base/outfile"
	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/findings/shards"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
	"github.com/windtunnel/windtunnel/internal/gotest/verdict"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// failureFolder returns where new failures of a package are written.
func (s *Engine) failureFolder(p gotest.Package) string {
	if s.Folder != "" {
		return s.Folder
	}
	return p.FailureFolder(workingFolder())
}

// causeOf returns what identifies a finding among those of other tests. A crash, race, deadlock or leak in the program
// is the same in every test, and an assertion in every test of its package. The rest belongs to its test.
func causeOf(f explain.Finding) shards.Cause {
	top, _, _ := strings.Cut(f.Test, "/")
	test := f.Package + "." + top
	cause := &explore.Failure{Key: f.Key, Invariant: f.Kind == explain.Broken, Function: f.Function, Message: f.Message}
	switch {
	case cause.Invariant:
		return shards.CauseWithin(f.Package, cause)
	case f.Kind <= explain.Leak && !verdict.InTestCode(cause):
		return shards.CauseOf(test, cause)
	}
	return shards.CauseWithin(test, cause)
}

// record adds a finding to the record of the search. A failure file of a package is copied to the folder, unless it is
// accepted.
func (s *Engine) record(f explain.Finding) {
	if s.Recorder == nil {
		return
	}
	top, _, _ := strings.Cut(f.Test, "/")
	recorded := shards.Failure{
		Cause: causeOf(f), Scenario: f.Package + "." + top, Runs: f.Times, Message: f.Message, Accepted: f.Accepted,
	}
	for _, test := range f.Also {
		recorded.Also = append(recorded.Also, f.Package+"."+test)
	}
	if f.File != "" && (f.Accepted == "" || filepath.Dir(f.File) == s.Folder) {
		path, err := s.inFolder(f.File)
		if err != nil {
			s.problem(err)
		} else {
			recorded.File = filepath.Base(path)
			recorded.Replayer = s.withFlags("windtunnel test") + s.replayFlags() + " --replay"
			f.Replay, f.Page = "", ""
		}
	}
	recorded.Summary, recorded.Report = f.Summary(), f.Text()
	s.Recorder.Found(recorded)
}

// inFolder returns the path of a failure file in the folder of the search, to which it is copied if necessary.
func (s *Engine) inFolder(path string) (string, error) {
	if filepath.Dir(path) == s.Folder {
		return path, nil
	}
	file, err := explore.ReadFile(path)
	if err != nil {
		return "", err
	}
	copied, err := file.Write(s.Folder)
	if err != nil {
		return "", err
	}
	diagram, err := os.ReadFile(findings.Beside(path, ".html"))
	if errors.Is(err, os.ErrNotExist) {
		return copied, nil
	}
	if err == nil {
		err = outfile.Write(findings.Beside(copied, ".html"), diagram)
	}
	if err != nil {
		s.Warn(err) // The finding counts without its diagram.
	}
	return copied, nil
}

// recordEarly records a failure as it was found, so that a search that is killed does not lose it.
func (s *Engine) recordEarly(scenario string, found explore.Found) {
	cause := found.Outcome.Failure
	if s.Recorder == nil || found.Diverged != nil || s.known.Find(scenario, cause) != nil {
		return
	}
	test := s.tests[scenario]
	f := s.finding(test, cause, nil)
	f.Times, f.Remark, f.Replay = 1, "not shrunk: the search did not finish", s.repeatCommand(test, found)
	if !cause.Blocked {
		found.File.Go = s.overlay.Toolchain.Version
		path, err := found.File.Write(s.Folder)
		if err != nil {
			s.Warn(err)
		} else {
			f.File, s.early = path, append(s.early, path)
		}
	}
	s.record(f)
}

// recordAll records the findings of the search, in the place of the early ones.
func (s *Engine) recordAll() {
	final := map[string]bool{}
	for _, f := range s.result.Findings {
		s.record(f)
		final[f.File] = true
	}
	s.Recorder.SetAssertions(s.result.Assertions)
	var replaced []string
	for _, path := range s.early {
		if !final[path] {
			s.Recorder.Forget(filepath.Base(path))
			replaced = append(replaced, path)
		}
	}
	if err := s.Recorder.Save(); err != nil { // the saved record must never name a file that is gone
		s.Warn(err)
		return
	}
	for _, path := range replaced {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			s.Warn(err)
		}
	}
}

// replayFolder replays the failure files in the folder of the search. What a package accepts stays accepted.
func (s *Engine) replayFolder(all []run.Test) {
	if s.Folder == "" {
		return
	}
	kept, unreadable := findings.Read(s.Folder)
	for _, err := range unreadable {
		s.problem(err)
	}
	for _, k := range kept {
		if test, scenario, ok := testOfKept(all, k.File.Scenario); ok && s.ctx.Err() == nil {
			s.replayOne(test, scenario, k, "")
		}
	}
}
