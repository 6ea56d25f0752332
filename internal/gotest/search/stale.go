package search

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/findings"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/run"
)

// describePass says what the replay of a kept failure shows if it passes.
func (t Config) describePass(r findings.Replayed) string {
	if r.Followed() {
		return "it passes now"
	}
	return "it passes now, but the file no longer fits the code, so the bug may still exist\n" +
		"  to find out: " + t.verifyCommand(r.Path)
}

// recordRemoved records the tests with earlier findings that no longer exist. selected are the tests of all shards.
func (s *Engine) recordRemoved(selected []run.Test) {
	for _, test := range s.Recorder.FindRemoved(func(scenario string) bool {
		_, _, isSelected := testOfKept(selected, scenario)
		return !isSelected && s.isRemoved(scenario)
	}) {
		s.printf("not replayed: the failures of %s, which no longer exists\n", test)
	}
}

// isRemoved reports whether a test certainly does not exist. One that the flags leave out does, and so may one whose
// package does not build.
func (s *Engine) isRemoved(scenario string) bool {
	path, name, isTest := TestOf(scenario)
	if !isTest {
		return false
	}
	at := slices.IndexFunc(s.packages, func(p gotest.Package) bool { return p.Path == path })
	if at < 0 {
		return slices.ContainsFunc(s.packages, func(p gotest.Package) bool { return lacksTests(p, path) })
	}
	if s.packages[at].Problem != "" {
		return false
	}
	names, err := s.test(s.packages[at], "").List(s.ctx, gotest.PatternOf(name))
	return err == nil && len(names) == 0
}

// lacksTests reports whether an import path is in the module of a package, and has no test files there.
func lacksTests(beside gotest.Package, path string) bool {
	below, inModule := strings.CutPrefix(path+"/", beside.ModulePath+"/")
	if !inModule || beside.Module == "" {
		return false
	}
	entries, err := os.ReadDir(filepath.Join(beside.Module, filepath.FromSlash(below)))
	return (err == nil || errors.Is(err, fs.ErrNotExist)) &&
		!slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return gotest.IsTestFile(e.Name()) })
}

// recordSkipped records the files in the folder whose tests skip themselves: that their replays pass shows nothing.
func (s *Engine) recordSkipped() {
	if s.Recorder == nil {
		return
	}
	kept, _ := findings.Read(s.Folder) // replayFolder has reported the errors.
	for _, k := range kept {
		path, name, _ := TestOf(k.File.Scenario)
		top, _, _ := strings.Cut(name, "/")
		if slices.ContainsFunc(s.result.Tests, func(t Searchable) bool {
			return t.Skipped && t.Package == path && (t.Test == "" || t.Test == top)
		}) {
			s.Recorder.Stale(filepath.Base(k.Path), "its test skips itself")
		}
	}
}
