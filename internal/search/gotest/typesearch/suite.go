// Package typesearch is the suite of `windtunnel test --types`. It searches the tests that package typetest generates,
// without a change to the user's files.
//
// Each package is built twice, and half of the runs have the race detector. The other runs are faster, and can compare
// results by the real-time order of their calls. Every process is confined: it cannot start processes, or write outside
// its temporary folder. A failure that may follow from a guess of the generator gets no verdict: it is reported as a
// note, with the command that writes the test into the package for the user to edit.
//
//simvet:outside it builds and runs programs
package typesearch

import (
	"context"
	"os/exec"
	"slices"
	"strings"

	"github.com/windtunnel/windtunnel/internal/process/confine"
	"github.com/windtunnel/windtunnel/internal/search/gotest/explain"
	"github.com/windtunnel/windtunnel/internal/search/gotest/opslib"
	"github.com/windtunnel/windtunnel/internal/search/gotest/plaintest"
	"github.com/windtunnel/windtunnel/internal/search/gotest/run"
	"github.com/windtunnel/windtunnel/internal/search/gotest/search"
	"github.com/windtunnel/windtunnel/internal/search/gotest/typetest"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/account"
	"github.com/windtunnel/windtunnel/internal/simlib/findings/settings"
	"github.com/windtunnel/windtunnel/sim/explore"
)

// suite implements search.Generator. It does not change after its build.
type suite struct {
	search.GoTests
	launcher     confine.Launcher
	tests        map[string]generated // by testKey
	raceBinaries map[string]string    // the paths of binaries built with -race, by the binary without it
	untested     []search.Searchable  // the packages and types for which no test could be generated
	gaps         account.Account      // what the build leaves unchecked for all tests, such as data races
	isStored     bool                 // The suite's only test comes from a failure file.
}

// generated is the test of a type.
type generated struct {
	typetest.Test
	pkg *typetest.Package
}

// testKey identifies a test. It ignores the subtest part of the name, which selects one sequence of calls (a program)
// of ops.Check.
func testKey(importPath, test string) string {
	top, _, _ := strings.Cut(test, "/")
	return importPath + "." + top
}

// New returns the suite for the types of the packages that match patterns.
func New(patterns []string) search.Suite {
	return &suite{
		GoTests: search.GoTests{Packages: patterns}, tests: map[string]generated{}, raceBinaries: map[string]string{},
	}
}

// SuiteOf returns the suite for the failure of a generated test, or nil for another file.
func SuiteOf(file explore.File) search.Suite {
	if settings.Read(file.Config).TypeTest == "" {
		return nil
	}
	return New(nil)
}

// Traits implements search.Suite.
func (s *suite) Traits() search.Traits {
	traits := s.GoTests.Traits()
	traits.Noun, traits.Accounts, traits.Generator = "generated test", s.accounts, s
	traits.SuggestsFlags, traits.HasGroups = false, false
	traits.Runs.Confine = s.confine
	traits.Runs.Weight = func(t run.Test) int { return s.tests[testKey(t.Package.Path, t.Name)].Weight }
	return traits
}

// accounts returns what the test of each type does not check.
func (s *suite) accounts(all []search.Searchable) []account.Account {
	accounts := make([]account.Account, len(all))
	for i, one := range all {
		test, ok := s.tests[testKey(one.Package, one.Test)]
		if !ok {
			continue
		}
		remedy := "edit the test that `windtunnel ops --write TYPE` writes"
		if test.LacksValues { // Gaps are grouped by remedy, so a specific remedy makes this type stand out.
			remedy = draftAdvice(one.Package, one.Test)
		}
		accounts[i] = accounts[i].Plus(s.gaps)
		if !test.ComparesResults {
			accounts[i].AddGap("the results of "+test.Type, remedy)
		}
		if test.NeverCloses {
			accounts[i].AddGap("the goroutines that "+test.Type+" leaves (it has no Close)", remedy)
		}
		for _, method := range test.LeftOut {
			accounts[i].AddGap(test.Type+"."+method, remedy)
		}
	}
	return accounts
}

// draftAdvice names the command that writes a generated test into its package. Like testKey, it ignores the subtest
// part of the name.
func draftAdvice(importPath, test string) string {
	top, _, _ := strings.Cut(test, "/")
	return "edit its test: windtunnel ops --write " + importPath + "." + strings.TrimPrefix(top, typetest.Prefix)
}

// Advice implements search.Generator.
func (s *suite) Advice(t run.Test) string { return draftAdvice(t.Package.Path, t.Name) }

// Arguments implements search.Suite.
func (s *suite) Arguments(packages, flags string) string {
	return "--types " + s.GoTests.Arguments(packages, flags)
}

// List implements run.Harness. It leaves out the package's own tests.
func (s *suite) List(ctx context.Context, t run.Test, pattern string) ([]string, error) {
	names, err := s.GoTests.List(ctx, t, pattern)
	return slices.DeleteFunc(names, func(name string) bool {
		return s.tests[testKey(t.Package.Path, name)].pkg == nil
	}), err
}

// Describe implements search.Suite. It removes the advice that ops.Check adds to a failure, which is about a test that
// the user does not have.
func (s *suite) Describe(f *explain.Finding) error {
	if f.Program != nil {
		f.Message = f.Program.Text
	}
	if f.Note != "" {
		f.Message = strings.TrimRight(f.Message, "\n") + "\nto decide it, " + draftAdvice(f.Package, f.Test)
	}
	return nil
}

// WithRaceDetector implements search.Generator.
func (s *suite) WithRaceDetector(t run.Test) run.Test {
	if binary := s.raceBinaries[t.Package.Binary]; binary != "" {
		t.Package.Binary = binary
	}
	return t
}

// Source implements search.Generator.
func (s *suite) Source(t run.Test) string {
	return string(s.tests[testKey(t.Package.Path, t.Name)].Source)
}

// Untested implements search.Generator.
func (s *suite) Untested() []search.Searchable { return s.untested }

// confine confines a process. It looks up the launcher at each call, because the launcher exists only after the build.
func (s *suite) confine(command *exec.Cmd) { s.launcher.Confine(command) }

// WritePlain implements search.Generator.
func (s *suite) WritePlain(t run.Test, f plaintest.Finding) (plaintest.Source, error) {
	test := s.tests[testKey(t.Package.Path, t.Name)]
	f.Line -= strings.Count(opslib.LanguageLine(test.pkg.GoVersion), "\n")
	return test.pkg.WritePlain(test.Source, f)
}
