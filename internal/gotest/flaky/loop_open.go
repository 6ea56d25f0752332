package flaky

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/windtunnel/windtunnel/internal/base/gotool"
	"github.com/windtunnel/windtunnel/internal/gotest"
	"github.com/windtunnel/windtunnel/internal/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/gotest/loop"
	"github.com/windtunnel/windtunnel/internal/gotest/search"
	"github.com/windtunnel/windtunnel/internal/process/group"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// open finds the packages that have the target, and adds their variants. It builds nothing. Call close after it.
func (l *looper) open(ctx context.Context, patterns []string) (err error) {
	c := l.config
	if c.With.IsSet() {
		return errors.New("the servers of --with exist only in the simulation")
	}
	if l.overlay, err = loop.Plain(ctx); err != nil {
		return err
	}
	patterns = gotest.InWorkspace(search.WorkingFolder(), gotest.Modules(ctx, l.overlay, "."), patterns)
	packages, err := gotest.Packages(ctx, l.overlay, ".", patterns, c.Tags)
	if err != nil {
		return err
	}
	if l.folder, err = group.TempFolder("build"); err != nil {
		return err
	}
	races := []bool{false, true}
	if c.Race || l.target.hasDataRace() || gotool.Defaults(l.overlay.Toolchain.Flags).Enabled("race") {
		races = races[1:]
	}
	for _, p := range packages {
		if !declares(p, topOf(l.target.Test)) {
			continue
		}
		p.Failures = c.Failures
		l.known = append(l.known, acceptedIn(p, l.target)...)
		test := loop.Test{Package: p, Name: l.target.Test, Tags: c.Tags, Outside: c.Outside}
		for _, race := range races {
			b := &plainBinary{Test: test, race: race, oneRound: p.Ginkgo} // Ginkgo refuses -count.
			for _, company := range []company{alone, underLoad, inPackage} {
				l.variants = append(l.variants, &variant{binary: b, company: company})
			}
		}
	}
	return nil
}

func (l *looper) close() { _ = os.RemoveAll(l.folder) }

// declares reports whether a test file of a package has a function. That saves the builds of the other packages.
func declares(p gotest.Package, function string) bool {
	entries, _ := os.ReadDir(p.Folder) // The simulation reports a package that cannot be read.
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		if !gotest.IsTestFile(entry.Name()) {
			return false
		}
		text, _ := os.ReadFile(p.Compiled(filepath.Join(p.Folder, entry.Name())))
		return bytes.Contains(text, []byte("func "+function+"("))
	})
}

// acceptedIn returns the failures of a target that its package accepts. The simulation reports a damaged list.
func acceptedIn(p gotest.Package, t Target) (failures []Target) {
	accepted, _ := gotest.ReadAccepted(p.FailureFolder(search.WorkingFolder()))
	for path := range accepted {
		file, err := explore.ReadFile(path)
		if _, test, _ := search.TestOf(file.Scenario); err == nil && topOf(test) == topOf(t.Test) {
			failures = append(failures, targetOf(explain.Finding{Key: file.Failure.Key, Message: file.Failure.Message}))
		}
	}
	return failures
}
